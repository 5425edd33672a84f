//! Answers the questions of a module about the task that calls it.

use serde_json::{Map, Value};

use crate::engine::cluster::fleet::PlayFleet;
use crate::engine::run::reach::rendered_variables;
use crate::engine::run::scope::HostScope;
use crate::events::Fault;
use crate::modules::{Failure, Fleet as _, OwnTask};
use crate::remote::Probe;
use crate::transport::BoxFuture;

use super::CallFleet;

impl OwnTask for CallFleet<'_> {
    fn is_no_log(&self) -> bool {
        self.prepared.flag(self.scope, "no_log", |d| d.no_log.as_ref()).unwrap_or(true)
    }

    fn variables(&self, is_wanted: &dyn Fn(&str) -> bool) -> Result<Map<String, Value>, Failure> {
        let delegate = self.prepared.delegate(self.scope)?;
        let scope = HostScope { host: delegate.as_deref().unwrap_or(self.scope.host), ..self.scope.clone() };
        let mut variables = Map::new();
        for (name, value) in rendered_variables(&scope, is_wanted) {
            variables.insert(name, value.map_err(|problem| Failure::new(Fault::Failed, problem.to_string()))?);
        }
        Ok(variables)
    }

    fn origin(&self) -> BoxFuture<'_, Result<Option<Probe>, Failure>> {
        Box::pin(async move {
            if self.prepared.delegate(self.scope)?.is_none() {
                return Ok(None);
            }
            let fleet = PlayFleet { chain: self.prepared.chain, by_inventory: true, ..self.prepared.fleet };
            Ok(Some(match fleet.change(self.scope.host).await? {
                Some(change) => change.probe().clone(),
                None => fleet.reach(self.scope.host).await?,
            }))
        })
    }
}
