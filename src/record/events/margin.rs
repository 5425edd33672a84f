//! How many voters a cluster has during a stop, and how many it needs.

/// The numbers behind a guard's permission.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct Margin {
    /// How many voters serve during the stop.
    pub left: usize,
    /// How many voters the cluster needs to serve.
    pub quorum: usize,
}

impl Margin {
    /// The numbers for a host without a member.
    pub const NO_MEMBER: Self = Self { left: 0, quorum: 0 };

    /// Whether the cluster serves during the stop.
    pub fn keeps_quorum(self) -> bool {
        self.left >= self.quorum
    }

    /// Returns the margin with the fewest voters to spare. If one is not known, the result is known only if another one lacks its quorum.
    pub fn narrowest(margins: impl IntoIterator<Item = Option<Self>>) -> Option<Self> {
        let margins: Vec<Option<Self>> = margins.into_iter().collect();
        let narrowest = *margins.iter().flatten().min_by_key(|margin| margin.spare())?;
        (!narrowest.keeps_quorum() || !margins.contains(&None)).then_some(narrowest)
    }

    fn spare(self) -> i128 {
        if self == Self::NO_MEMBER { i128::MAX } else { self.left as i128 - self.quorum as i128 }
    }
}
