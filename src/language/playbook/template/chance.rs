//! Random numbers: those of this machine, or with a seed the same ones as Python's `random`.
//!
//! Playbooks use seeds for choices that must stay the same, such as `59 | random(seed=inventory_hostname)` for the minute of a cron job. Hosts
//! that Ansible has set up keep theirs.

use std::io::{self, Read as _};

use sha2::{Digest, Sha512};

/// The size of the generator's state in words.
const SIZE: usize = 624;

/// The distance between the words that are mixed.
const SHIFT: usize = 397;

/// A source of random numbers.
#[derive(Debug)]
pub(super) enum Chance {
    /// SHA-512 of a secret and a counter.
    Machine { secret: [u8; 32], counter: u64 },
    /// The Mersenne Twister, MT19937, which Python uses.
    Python { words: Vec<u32>, at: usize },
}

impl Chance {
    /// Returns numbers that nobody can predict.
    pub(super) fn of_the_machine() -> io::Result<Self> {
        let mut secret = [0; 32];
        std::fs::File::open("/dev/urandom")?.read_exact(&mut secret)?;
        Ok(Self::Machine { secret, counter: 0 })
    }

    /// Returns the numbers of Python's `Random(seed)` for a text.
    pub(super) fn with_text(seed: &str) -> Self {
        let mut bytes = seed.as_bytes().to_vec();
        bytes.extend(Sha512::digest(seed));
        Self::with_number(&bytes)
    }

    /// Returns the numbers of Python's `Random(seed)` for a whole number, given by its bytes, the highest first.
    pub(super) fn with_number(bytes: &[u8]) -> Self {
        let word = |chunk: &[u8]| chunk.iter().fold(0_u32, |word, byte| (word << 8) | u32::from(*byte));
        let mut key: Vec<u32> = bytes.rchunks(4).map(word).collect();
        while key.len() > 1 && key.last() == Some(&0) {
            key.pop();
        }
        if key.is_empty() {
            key.push(0);
        }
        let mut words = vec![19_650_218_u32];
        for index in 1..SIZE {
            let last = words.last().copied().unwrap_or_default();
            words.push((last ^ (last >> 30)).wrapping_mul(1_812_433_253).wrapping_add(number(index)));
        }
        let (mut at, mut of_key) = (1, 0);
        for _ in 0..SIZE.max(key.len()) {
            let mixed = mix(&words, at, 1_664_525);
            let added = key.get(of_key).copied().unwrap_or_default().wrapping_add(number(of_key));
            set(&mut words, at, mixed.wrapping_add(added));
            at = following(&mut words, at);
            of_key = (of_key + 1) % key.len();
        }
        for _ in 1..SIZE {
            let mixed = mix(&words, at, 1_566_083_941).wrapping_sub(number(at));
            set(&mut words, at, mixed);
            at = following(&mut words, at);
        }
        set(&mut words, 0, 1 << 31);
        Self::Python { words, at: SIZE }
    }

    /// Returns the next 32 bits.
    fn word(&mut self) -> u32 {
        match self {
            Self::Machine { secret, counter } => {
                *counter += 1;
                let digest = Sha512::new().chain_update(*secret).chain_update(counter.to_le_bytes()).finalize();
                digest.iter().take(4).fold(0, |word, byte| (word << 8) | u32::from(*byte))
            }
            Self::Python { words, at } => {
                if *at >= SIZE {
                    twist(words);
                    *at = 0;
                }
                let mut word = words.get(*at).copied().unwrap_or_default();
                *at += 1;
                word ^= word >> 11;
                word ^= (word << 7) & 0x9d2c_5680;
                word ^= (word << 15) & 0xefc6_0000;
                word ^ (word >> 18)
            }
        }
    }

    /// Returns a number with at most that many bits, up to 64; like Python, it takes the low half first.
    fn bits(&mut self, count: u32) -> u64 {
        if count <= 32 {
            return u64::from(self.word()) >> (32 - count.max(1));
        }
        let low = u64::from(self.word());
        low | ((u64::from(self.word()) >> (64 - count.min(64))) << 32)
    }

    /// Returns a number below the given one, which must not be 0.
    pub(super) fn below_u64(&mut self, end: u64) -> u64 {
        let count = u64::BITS - end.leading_zeros();
        loop {
            let number = self.bits(count);
            if number < end || end == 0 {
                return number;
            }
        }
    }

    /// Returns an index below the given length, which must not be 0.
    pub(super) fn below(&mut self, length: usize) -> usize {
        usize::try_from(self.below_u64(u64::try_from(length).unwrap_or(u64::MAX))).unwrap_or_default()
    }

    /// Puts items into a random order.
    pub(super) fn shuffle<T>(&mut self, items: &mut [T]) {
        for at in (1..items.len()).rev() {
            let other = self.below(at + 1);
            items.swap(at, other);
        }
    }
}

fn number(index: usize) -> u32 {
    u32::try_from(index).unwrap_or(u32::MAX)
}

fn set(words: &mut [u32], at: usize, word: u32) {
    if let Some(place) = words.get_mut(at) {
        *place = word;
    }
}

/// Mixes a word with the one before it.
fn mix(words: &[u32], at: usize, factor: u32) -> u32 {
    let get = |at: usize| words.get(at).copied().unwrap_or_default();
    let before = get(at.saturating_sub(1));
    get(at) ^ (before ^ (before >> 30)).wrapping_mul(factor)
}

/// Returns the index behind another one; at the end, the last word moves to the front.
fn following(words: &mut [u32], at: usize) -> usize {
    if at + 1 < SIZE {
        return at + 1;
    }
    let last = words.last().copied().unwrap_or_default();
    set(words, 0, last);
    1
}

/// Makes the next state.
fn twist(words: &mut [u32]) {
    for at in 0..SIZE {
        let get = |at: usize| words.get(at % SIZE).copied().unwrap_or_default();
        let joined = (get(at) & 0x8000_0000) | (get(at + 1) & 0x7fff_ffff);
        let odd = if joined & 1 == 1 { 0x9908_b0df } else { 0 };
        let word = get(at + SHIFT) ^ (joined >> 1) ^ odd;
        set(words, at, word);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_gives_the_numbers_of_python() {
        // `random.Random('h1').getrandbits(32)` and `Random(42)`, Python 3.
        let words = |mut chance: Chance| [chance.word(), chance.word(), chance.word()];
        assert_eq!(words(Chance::with_number(&[42])), [2_746_317_213, 478_163_327, 107_420_369]);
        assert_eq!(words(Chance::with_text("h1")), [2_206_395_981, 3_431_413_652, 3_960_402_426]);
        let mut items = [1, 2, 3, 4, 5];
        Chance::with_text("h1").shuffle(&mut items);
        assert_eq!(items, [2, 3, 4, 1, 5]);
        let mut large = Chance::with_number(&[42]);
        assert_eq!(large.below_u64(1 << 40), 247_559_453_085);
    }

    #[test]
    fn a_machine_does_not_repeat_itself() {
        let mut first = Chance::of_the_machine().unwrap();
        let mut other = Chance::of_the_machine().unwrap();
        assert_ne!([first.word(), first.word()], [other.word(), other.word()]);
        assert!((0..100).all(|_| first.below(7) < 7));
    }
}
