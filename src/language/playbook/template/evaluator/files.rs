//! Files that a template includes, imports or extends, and their blocks.

use std::sync::Arc;

use minijinja::value::Value;
use minijinja::{Error, ErrorKind};

use super::super::failure::wrong;
use super::super::marker::{Marker, used};
use super::super::native::Output;
use super::super::python::items;
use super::super::syntax::tree::{Expression, Name};
use super::objects::Module;
use super::{Evaluator, Template};

impl Evaluator<'_> {
    /// Renders a file, and the files that it extends.
    pub(super) fn whole(&mut self, template: &Template, output: &mut Output) -> Result<(), Marker> {
        self.is_changing |= template.tree.changes;
        for block in &template.tree.blocks {
            self.blocks
                .all
                .entry(Arc::clone(&block.name))
                .or_default()
                .push((Arc::clone(block), Arc::clone(&template.origin)));
        }
        output.is_of_file = true;
        self.in_file(&template.origin, |this| this.statements(&template.tree.body, output))?;
        let Some(parent) = self.blocks.parent.take() else { return Ok(()) };
        self.deeper(&(0..0), |this| this.whole(&parent, output))
    }

    /// Renders one of the blocks with this name; 0 is the one that replaces all others.
    pub(super) fn block(&mut self, name: &Name, at: usize, output: &mut Output) -> Result<(), Marker> {
        let Some((block, origin)) = self.blocks.all.get(name).and_then(|all| all.get(at)).cloned() else {
            return Err(self.fault(wrong(format!("the block `{name}` replaces no other block")), &(0..0)));
        };
        let around = self.blocks.current.replace((Arc::clone(name), at));
        let end = self.in_file(&origin, |this| match block.is_required && at == 0 {
            true => Err(this.fault(wrong(format!("no file has the required block `{name}`")), &block.span)),
            false => this.within(this.scope, |this| this.statements(&block.body, output)),
        });
        self.blocks.current = around;
        end.map(drop)
    }

    /// Returns the first file that exists among those that an expression names.
    fn first_file(&mut self, written: &Expression) -> Result<Result<Template, Marker>, Marker> {
        let value = self.used(written)?;
        let names = if value.as_str().is_some() { Ok(vec![value]) } else { items::items(&value) };
        let names = names.map_err(|error| self.fault(error, &written.span))?;
        for name in names.iter().filter_map(Value::as_str) {
            if let Some(file) = self.around.file(name)? {
                return Ok(Ok(file));
            }
        }
        let names: Vec<String> = names.iter().map(|name| format!("{name:?}")).collect();
        let what = format!("there is no file {}\n{}", names.join(" or "), self.around.searched());
        Ok(Err(self.fault(Error::new(ErrorKind::TemplateNotFound, what), &written.span)))
    }

    pub(super) fn extend(&mut self, file: &Expression) -> Result<(), Marker> {
        let parent = self.first_file(file)??;
        match self.blocks.parent.replace(parent) {
            Some(_) => Err(self.fault(wrong("a template can extend only one file"), &file.span)),
            None => Ok(()),
        }
    }

    pub(super) fn include(&mut self, file: &Expression, may_lack: bool, output: &mut Output) -> Result<(), Marker> {
        match self.first_file(file)? {
            Ok(file) => self.within(self.scope, |this| this.apart(&file, output)),
            Err(_) if may_lack => Ok(()),
            Err(missing) => Err(missing),
        }
    }

    /// Renders a file that has blocks of its own.
    fn apart(&mut self, file: &Template, output: &mut Output) -> Result<(), Marker> {
        let around = std::mem::take(&mut self.blocks);
        let end = self.whole(file, output);
        self.blocks = around;
        end
    }

    pub(super) fn import(&mut self, file: &Expression) -> Result<Value, Marker> {
        let file = self.first_file(file)??;
        self.within(self.scope, |this| {
            let mut output = Output::default();
            this.apart(&file, &mut output)?;
            let names = this.locals.get(this.scope).map(|locals| locals.values.clone()).unwrap_or_default();
            Ok(Value::from_object(Module(names, used(output.finish(Ok(())))?)))
        })
    }

    pub(super) fn import_names(&mut self, file: &Expression, names: &[(Name, Name)]) -> Result<(), Marker> {
        let module = self.import(file)?;
        for (name, alias) in names {
            let lacks =
                || self.fault(Error::new(ErrorKind::UndefinedError, format!("the file has no `{name}`")), &file.span);
            self.set(alias, items::part(&module, &Value::from(&**name)).unwrap_or_else(|| lacks().into_value()));
        }
        Ok(())
    }
}
