//! The row of a task whose module comes from a template. The engine renders the name for each host and item, and then calls that module.

use crate::contract::row::Row;
use crate::events::Fault;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// What is known before the run: the module may take any argument, and may change its host.
pub(crate) const ROW: Row = Row {
    open: true,
    module: Some(&Computed),
    ..Row::new("a module from a template", "is known only when the task runs")
};

struct Computed;

impl Module for Computed {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        let what = format!("the name of the module `{}` was not rendered", call.module);
        Box::pin(std::future::ready(Err(Failure::new(Fault::Bug, what))))
    }
}
