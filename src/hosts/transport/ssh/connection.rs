//! A connection that is logged in, whether quorate has made it or this machine's `ssh`.

use std::fmt::Display;
use std::sync::Arc;

use super::hop::Hop;
use crate::transport::session::{BoxFuture, ByteStream, Route, Session};

/// Why a tunnel was not opened.
pub(super) enum Closed {
    /// The host is reachable, but the other end is not.
    Refused(String),
    /// The host is not reachable.
    Lost(String),
}

/// A connection to a jump host or to a target; it ends when its last owner drops it.
pub(super) trait Connection: Send + Sync {
    /// Returns the name of the host in messages.
    fn label(&self) -> &str;

    /// Whether the connection can still carry data.
    fn alive(&self) -> bool;

    /// Whether the host answers a request now.
    fn answers(&self) -> BoxFuture<'_, bool>;

    /// Whether the connection died silently: connecting to that host now would most likely wait for a whole timeout.
    fn fell_silent(&self) -> BoxFuture<'_, bool>;

    /// Returns the reason why the connection ended, if it is known, and else this error.
    fn why(&self, error: &dyn Display) -> String;

    /// Opens a stream to the next hop.
    fn carry(self: Arc<Self>, next: &Hop) -> BoxFuture<'_, Result<Box<dyn ByteStream>, Closed>>;

    /// Returns the session with the host at the end of a route.
    fn session(self: Arc<Self>, route: Option<Route>) -> Arc<dyn Session>;
}
