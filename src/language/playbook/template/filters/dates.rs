//! Dates and times: `to_datetime`, `strftime` and `now()`.

use std::fmt;
use std::sync::Arc;

use jiff::civil::DateTime;
use jiff::fmt::strtime::{self, BrokenDownTime};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, Zoned};
use minijinja::value::{Kwargs, Object, ObjectRepr, Value, from_args};
use minijinja::{Environment, Error, ErrorKind, State};

use super::text::text;
use super::wrong;

pub(super) fn add(env: &mut Environment<'static>) {
    env.add_filter("to_datetime", to_datetime);
    env.add_filter("strftime", strftime);
    env.add_filter("_minus", minus);
    env.add_function("now", now);
}

/// A date with a time, like Python's `datetime`.
#[derive(Debug)]
struct Moment(Zoned);

/// The time between two moments, like Python's `timedelta`.
#[derive(Debug)]
struct Distance(SignedDuration);

/// Returns whether a value is a time or a distance, which are written as text.
pub(in crate::playbook::template) fn is_time(value: &Value) -> bool {
    value.downcast_object_ref::<Moment>().is_some() || value.downcast_object_ref::<Distance>().is_some()
}

/// Writes a time with a format of Python's `strftime`.
fn written(time: &Zoned, format: &str) -> Result<String, Error> {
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
        None => Ok(Value::from_object(Moment(time))),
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
    let zoned = date.to_datetime(time).to_zoned(TimeZone::system()).map_err(fault)?;
    Ok(Value::from_object(Moment(zoned)))
}

/// `a - b` of two moments, or of a moment and a distance. Numbers may stand there too.
fn minus(a: &Value, b: &Value) -> Result<Value, Error> {
    if let Some(Moment(from)) = a.downcast_object_ref::<Moment>() {
        if let Some(Moment(to)) = b.downcast_object_ref::<Moment>() {
            return Ok(Value::from_object(Distance(from.datetime().duration_since(to.datetime()))));
        }
        if let Some(Distance(by)) = b.downcast_object_ref::<Distance>() {
            let moment = from.checked_sub(*by).map_err(|error| wrong(error.to_string()))?;
            return Ok(Value::from_object(Moment(moment)));
        }
    }
    if let (Some(a), Some(b)) = (a.as_i64(), b.as_i64()) {
        return a.checked_sub(b).map(Value::from).ok_or_else(|| wrong("the difference is too large"));
    }
    match (f64::try_from(a.clone()), f64::try_from(b.clone())) {
        (Ok(a), Ok(b)) => Ok(Value::from(a - b)),
        _ => Err(wrong(format!("{} and {} cannot be subtracted", a.kind(), b.kind()))),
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

    fn call_method(self: &Arc<Self>, _: &mut State<'_, '_>, method: &str, args: &[Value]) -> Result<Value, Error> {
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
            "date" => Value::from(date.date().to_string()),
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
        write!(f, "{} {:02}:{:02}:{:02}", time.date(), time.hour(), time.minute(), time.second())?;
        match time.subsec_nanosecond() / 1_000 {
            0 => Ok(()),
            micros => write!(f, ".{micros:06}"),
        }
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
