//! `--step`: the operator is asked before each task.

use super::batch::Batch;
use super::halt::Halt;
use super::interrupt::StopRequest;
use crate::events::Kind;
use crate::modules::pause::typed;

impl Batch<'_> {
    /// Returns whether the task is to run, after asking the operator if that is wanted. A free strategy asks nothing, as in Ansible.
    pub(super) async fn is_wanted(&self, name: &str) -> Result<bool, Halt> {
        let engine = self.engine;
        if !engine.run.options.step || self.is_free || engine.progress(|progress| progress.unasked) {
            return Ok(true);
        }
        engine.emit(Kind::Warning { text: format!("Perform task: TASK: {name} (N)o/(y)es/(c)ontinue:") })?;
        let answer = typed(&|| engine.interrupt.request() != StopRequest::None).await;
        engine.stop_if_asked()?;
        match answer.unwrap_or_default().trim().to_ascii_lowercase().as_str() {
            "y" | "yes" => Ok(true),
            "c" | "continue" => {
                engine.progress(|progress| progress.unasked = true);
                Ok(true)
            }
            _ => Ok(false),
        }
    }
}
