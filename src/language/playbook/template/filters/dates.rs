//! Dates and times: `to_datetime`, `strftime` and `now()`.

use std::cmp::Ordering;
use std::fmt;
use std::sync::Arc;

use jiff::civil::DateTime;
use jiff::fmt::strtime::{self, BrokenDownTime};
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Timestamp, Zoned};
use minijinja::value::{DynObject, Kwargs, Object, ObjectRepr, Value, from_args};
use minijinja::{Environment, Error, ErrorKind, State};

use super::text::text;
use super::wrong;
use crate::inventory::scalar;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("to_datetime", to_datetime);
    env.add_filter("strftime", strftime);
    env.add_function("now", now);
}

/// A date, perhaps with a time, like Python's `date` and `datetime`.
#[derive(Debug)]
struct Moment(Zoned, Shape);

/// Which parts of a moment were given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shape {
    /// A date.
    Date,
    /// A date and a time.
    Local,
    /// A date, a time, and an offset from UTC.
    Offset,
}

impl Moment {
    /// Returns the moment with that date and time, in the zone of this machine unless there is an offset.
    fn at(time: DateTime, offset: Option<Offset>) -> Option<Self> {
        if let Some(offset) = offset {
            return Some(Self(time.to_zoned(TimeZone::fixed(offset)).ok()?, Shape::Offset));
        }
        // The zone lacks an hour when its clocks go forward.
        let local = time.to_zoned(TimeZone::system()).ok().filter(|local| local.datetime() == time);
        Some(Self(local.or_else(|| time.to_zoned(TimeZone::UTC).ok())?, Shape::Local))
    }

    fn date(&self) -> Option<Self> {
        Some(Self(Self::at(self.0.date().into(), None)?.0, Shape::Date))
    }

    fn since(&self, other: &Self) -> SignedDuration {
        if self.1 == Shape::Offset && other.1 == Shape::Offset {
            return self.0.duration_since(&other.0);
        }
        self.0.datetime().duration_since(other.0.datetime())
    }
}

/// Returns the value of a date in YAML.
pub(in crate::playbook::template) fn from_timestamp(written: scalar::Timestamp) -> Option<Value> {
    let moment = Moment::at(written.date.to_datetime(written.time.unwrap_or_default()), written.offset)?;
    Some(Value::from_object(if written.time.is_some() { moment } else { moment.date()? }))
}

/// Returns whether a value is a date, with or without a time.
pub(in crate::playbook::template) fn is_moment(value: &Value) -> bool {
    value.downcast_object_ref::<Moment>().is_some()
}

/// Returns a time of this machine as a value.
pub(in crate::playbook::template) fn local(time: Zoned) -> Value {
    Value::from_object(Moment(time, Shape::Local))
}

/// The time between two moments, like Python's `timedelta`.
#[derive(Debug)]
struct Distance(SignedDuration);

/// Returns whether a value is a time or a distance, which are written as text.
pub(in crate::playbook::template) fn is_time(value: &Value) -> bool {
    value.downcast_object_ref::<Moment>().is_some() || value.downcast_object_ref::<Distance>().is_some()
}

/// Writes a time with a format of Python's `strftime`.
pub(in crate::playbook::template) fn written(time: &Zoned, format: &str) -> Result<String, Error> {
    // Python writes six digits of a fraction, and leaves what it does not know as it is.
    let format = format.replace("%f", "%6f");
    strtime::format(&format, time).map_err(|error| wrong(format!("strftime: {error}")))
}

/// `now(utc=false, fmt=none)`: the time, or a text if there is a format.
fn now(utc: Option<bool>, format: Option<String>, options: Kwargs) -> Result<Value, Error> {
    let utc = utc.map_or_else(|| options.get::<Option<bool>>("utc"), |utc| Ok(Some(utc)))?.unwrap_or(false);
    let format = format.map_or_else(|| options.get::<Option<String>>("fmt"), |format| Ok(Some(format)))?;
    options.assert_all_used()?;
    let time = if utc { Zoned::now().with_time_zone(TimeZone::UTC) } else { Zoned::now() };
    match format.filter(|format| !format.is_empty()) {
        Some(format) => written(&time, &format).map(Value::from),
        None => Ok(local(time)),
    }
}

/// `strftime(second=now, utc=false)`: the value is the format, and `second` a time in seconds since 1970.
fn strftime(format: &Value, second: Option<Value>, utc: Option<bool>, options: Kwargs) -> Result<String, Error> {
    let second = second.map_or_else(|| options.get::<Option<Value>>("second"), |second| Ok(Some(second)))?;
    let utc = utc.map_or_else(|| options.get::<Option<bool>>("utc"), |utc| Ok(Some(utc)))?.unwrap_or(false);
    options.assert_all_used()?;
    let moment = match second {
        None => Timestamp::now(),
        Some(second) => {
            let seconds: Option<f64> = text(&second)?.trim().parse().ok();
            let since = seconds.and_then(|seconds| SignedDuration::try_from_secs_f64(seconds).ok());
            since
                .and_then(|since| Timestamp::from_duration(since).ok())
                .ok_or_else(|| wrong("strftime: the time must be a number of seconds since 1970"))?
        }
    };
    let zone = if utc { TimeZone::UTC } else { TimeZone::system() };
    written(&moment.to_zoned(zone), &text(format)?)
}

/// `to_datetime(format='%Y-%m-%d %H:%M:%S')`.
fn to_datetime(value: &Value, format: Option<&str>, options: Kwargs) -> Result<Value, Error> {
    let format = format.map_or_else(|| options.get::<Option<&str>>("format"), |format| Ok(Some(format)))?;
    options.assert_all_used()?;
    let (text, format) = (text(value)?, format.unwrap_or("%Y-%m-%d %H:%M:%S"));
    let fault = |error: jiff::Error| wrong(format!("to_datetime: `{text}` does not fit `{format}`: {error}"));
    let parts = BrokenDownTime::parse(format, &text).map_err(fault)?;
    let time = parts.to_time().map_err(fault)?;
    let date = parts.to_date().map_err(fault)?;
    let moment = Moment::at(date.to_datetime(time), parts.offset());
    moment.map(Value::from_object).ok_or_else(|| wrong(format!("to_datetime: `{text}` is out of range")))
}

impl Moment {
    /// Returns the distance from another moment, or the moment that is a distance later or earlier.
    fn with(&self, other: &Value, adds: bool) -> Option<Value> {
        if let Some(other) = other.downcast_object_ref::<Self>().filter(|_| !adds) {
            return Some(Value::from_object(Distance(self.since(other))));
        }
        let Distance(by) = other.downcast_object_ref()?;
        let time = if adds { self.0.checked_add(*by) } else { self.0.checked_sub(*by) };
        Some(Value::from_object(Self(time.ok()?, self.1)))
    }
}

impl Object for Moment {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let time = &self.0;
        Some(match key.as_str()? {
            "year" => Value::from(time.year()),
            "month" => Value::from(time.month()),
            "day" => Value::from(time.day()),
            "hour" => Value::from(time.hour()),
            "minute" => Value::from(time.minute()),
            "second" => Value::from(time.second()),
            "microsecond" => Value::from(time.subsec_nanosecond() / 1_000),
            _ => return None,
        })
    }

    fn custom_cmp(self: &Arc<Self>, other: &DynObject) -> Option<Ordering> {
        Some(self.since(other.downcast_ref::<Self>()?).cmp(&SignedDuration::ZERO))
    }

    fn call_method(self: &Arc<Self>, _: &mut State<'_, '_>, method: &str, args: &[Value]) -> Result<Value, Error> {
        if let ("__add__" | "__sub__", [other]) = (method, args) {
            return self.with(other, method == "__add__").ok_or_else(|| wrong("expected a time or a distance"));
        }
        if method == "strftime" {
            let (format,): (&str,) = from_args(args)?;
            return written(&self.0, format).map(Value::from);
        }
        let () = from_args(args)?;
        let date = self.0.datetime();
        Ok(match method {
            "isoformat" => Value::from(self.to_string().replacen(' ', "T", 1)),
            "timestamp" => Value::from(self.0.timestamp().as_duration().as_secs_f64()),
            "weekday" => Value::from(date.weekday().to_monday_zero_offset()),
            "isoweekday" => Value::from(date.weekday().to_monday_one_offset()),
            "date" => self.date().map(Value::from_object).unwrap_or_default(),
            "time" => {
                Value::from(self.to_string().split_once(' ').map(|(_, time)| time.to_owned()).unwrap_or_default())
            }
            _ => return Err(Error::from(ErrorKind::UnknownMethod)),
        })
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.as_ref())
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time: DateTime = self.0.datetime();
        if self.1 == Shape::Date {
            return write!(f, "{}", time.date());
        }
        write!(f, "{} {:02}:{:02}:{:02}", time.date(), time.hour(), time.minute(), time.second())?;
        match time.subsec_nanosecond() / 1_000 {
            0 => {}
            micros => write!(f, ".{micros:06}")?,
        }
        if self.1 == Shape::Offset { write!(f, "{}", self.0.strftime("%:z")) } else { Ok(()) }
    }
}

impl Distance {
    /// Returns whole days, which may be negative, and the seconds and microseconds beyond them.
    fn parts(&self) -> (i64, i64, i64) {
        let micros = i64::try_from(self.0.as_micros()).unwrap_or(i64::MAX);
        let (seconds, micros) = (micros.div_euclid(1_000_000), micros.rem_euclid(1_000_000));
        (seconds.div_euclid(86_400), seconds.rem_euclid(86_400), micros)
    }
}

impl Object for Distance {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Plain
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let (days, seconds, micros) = self.parts();
        Some(Value::from(match key.as_str()? {
            "days" => days,
            "seconds" => seconds,
            "microseconds" => micros,
            _ => return None,
        }))
    }

    fn custom_cmp(self: &Arc<Self>, other: &DynObject) -> Option<Ordering> {
        Some(self.0.cmp(&other.downcast_ref::<Self>()?.0))
    }

    fn call_method(self: &Arc<Self>, _: &mut State<'_, '_>, method: &str, args: &[Value]) -> Result<Value, Error> {
        let () = from_args(args)?;
        match method {
            "total_seconds" => Ok(Value::from(self.0.as_secs_f64())),
            _ => Err(Error::from(ErrorKind::UnknownMethod)),
        }
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (days, seconds, micros) = self.parts();
        match days {
            0 => {}
            1 | -1 => write!(f, "{days} day, ")?,
            _ => write!(f, "{days} days, ")?,
        }
        write!(f, "{}:{:02}:{:02}", seconds / 3_600, seconds / 60 % 60, seconds % 60)?;
        if micros == 0 { Ok(()) } else { write!(f, ".{micros:06}") }
    }
}
