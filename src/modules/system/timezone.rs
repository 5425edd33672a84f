//! `timezone`: sets a host's time zone, and whether its hardware clock is in UTC.
//!
//! Differs from Ansible: only for Linux. The tests use a program in place of `hwclock`, since a host of the tests shares the clock of this machine.

use crate::contract::row::{Argument, Retry, Row, Shape};
use crate::events::{Diff, Fault};
use crate::remote::Ran;
use crate::transport::BoxFuture;
use crate::{Call, Failure, Module, Outcome};

/// Prints how the host keeps its time zone, the time zone, and whether the hardware clock uses UTC or local time (UTC or local): a line each. A value is `n/a` if it is not
/// set, or if two places disagree. `$1` is the zone that the task asks for, and `$2` what the hardware clock is to be in; each may be empty.
const LOOK: &str = r#"
zone=$1 clock=$2 zones=/usr/share/zoneinfo
LC_ALL=C
export LC_ALL
has() { command -v "$1" >/dev/null; }
if [ -n "$zone" ] && [ ! -f "$zones/$zone" ]; then echo "given timezone \"$zone\" is not available" >&2; exit 1; fi
if has timedatectl && status=$(timedatectl status 2>/dev/null); then
    now=$(printf '%s\n' "$status" | sed -n 's/^ *Time \{0,1\}zone *: *\([^ ]*\).*/\1/p')
    # timedatectl does not write this file, which some systems still have.
    if [ "$now" = "$zone" ] && [ -f /etc/timezone ]; then
        read -r now </etc/timezone
        now=${now:-n/a}
    fi
    case $(printf '%s\n' "$status" | sed -n 's/^ *RTC in local TZ *: *\([^ ]*\).*/\1/p') in yes) rtc=local ;; *) rtc=UTC ;; esac
    printf '%s\n' systemd "$now" "$rtc"
    exit
fi
file=/etc/timezone clocks=/etc/sysconfig/clock
id=$(. /etc/os-release 2>/dev/null && echo "$ID")
if has dpkg-reconfigure; then how=debian clocks=/etc/default/rcS
elif [ "$id" = alpine ] || [ "$id" = gentoo ]; then how=$id clocks=/etc/conf.d/hwclock
else how=redhat file=/etc/sysconfig/clock; fi
# dpkg-reconfigure may choose another name for the same zone.
same() {
    [ "$1" = "$2" ] || {
        [ "$how" = debian ] && [ -f "$zones/$1" ] && [ -f "$zones/$2" ] && equal "$zones/$1" "$zones/$2"
    }
}
equal() { [ "$(sha256sum <"$1")" = "$(sha256sum <"$2")" ]; }
if [ "$how" = redhat ]; then now=$(sed -n 's/^\(TIME\)\{0,1\}ZONE *= *"\{0,1\}\([^" ]*\).*/\2/p' "$file" 2>/dev/null | head -n 1)
else now=$(sed -n 's/^\([^ ][^ ]*\).*/\1/p' "$file" 2>/dev/null | head -n 1); fi
now=${now:-n/a}
if [ -n "$zone" ] && same "$now" "$zone"; then
    now=$zone
    if [ -L /etc/localtime ]; then
        link=$(readlink /etc/localtime)
        case $link in
        */usr/share/zoneinfo/* | */etc/zoneinfo/*) link=${link#*/zoneinfo/}; same "$link" "$zone" || now=$link ;;
        *) now=n/a ;;
        esac
        [ -e /etc/localtime ] || now=n/a
    elif [ ! -f /etc/localtime ] || ! equal /etc/localtime "$zones/$zone"; then now=n/a; fi
fi
case $(sed -n 's/^UTC *= *"\{0,1\}\([^" ]*\).*/\1/p' "$clocks" 2>/dev/null | head -n 1) in
'') rtc=n/a ;;
[Yy]es | [Tt]rue | 1 | on) rtc=UTC ;;
*) rtc=local ;;
esac
if [ "$rtc" = "$clock" ]; then
    if grep -qx LOCAL /etc/adjtime 2>/dev/null; then rtc=local; else rtc=UTC; fi
fi
printf '%s\n' "$how" "$now" "$rtc"
"#;
/// Sets the time zone `$2` in the way of `$1`.
const SET: &str = r#"
how=$1 zone=$2 file=/usr/share/zoneinfo/$2
case $how in
systemd)
    timedatectl set-timezone "$zone" && { [ ! -f /etc/timezone ] || printf '%s\n' "$zone" >/etc/timezone; } ;;
debian)
    printf '%s\n' "$zone" >/etc/timezone && ln -sf "$file" /etc/localtime &&
        dpkg-reconfigure --frontend noninteractive tzdata ;;
alpine) printf '%s\n' "$zone" >/etc/timezone && setup-timezone -z "$zone" ;;
gentoo) printf '%s\n' "$zone" >/etc/timezone && cp --remove-destination "$file" /etc/localtime ;;
redhat)
    conf=/etc/sysconfig/clock key=ZONE
    ! grep -q '^TIMEZONE *=' "$conf" 2>/dev/null || key=TIMEZONE
    if grep -q "^$key *=" "$conf" 2>/dev/null; then sed -i "s|^$key *=.*|$key=\"$zone\"|" "$conf"
    else mkdir -p /etc/sysconfig && printf '%s="%s"\n' "$key" "$zone" >>"$conf"; fi || exit 1
    if command -v tzdata-update >/dev/null && [ ! -L /etc/localtime ]; then tzdata-update
    else cp --remove-destination "$file" /etc/localtime; fi ;;
esac
"#;
/// Sets whether the hardware clock uses UTC or local time, `$2`, in the way of `$1`.
const SET_CLOCK: &str = r#"
how=$1 clock=$2
if [ "$clock" = local ]; then local=yes utc=no option=--localtime; else local=no utc=yes option=--utc; fi
case $how in
systemd) exec timedatectl set-local-rtc "$local" ;;
debian) conf=/etc/default/rcS ;;
redhat) conf=/etc/sysconfig/clock ;;
*) conf=/etc/conf.d/hwclock ;;
esac
command -v hwclock >/dev/null || { echo "hwclock is missing" >&2; exit 1; }
if grep -q '^UTC *=' "$conf" 2>/dev/null; then sed -i "s/^UTC *=.*/UTC=$utc/" "$conf"
else mkdir -p "${conf%/*}" && printf 'UTC=%s\n' "$utc" >>"$conf"; fi || exit 1
exec hwclock --systohc "$option"
"#;

/// The table row of `timezone`.
pub const ROW: Row = Row {
    aliases: &["community.general.timezone"],
    arguments: &[
        Argument::new("name", Shape::Text, "the time zone, such as Europe/Berlin"),
        Argument::new("hwclock", Shape::Text, "whether the hardware clock uses UTC or local time")
            .aliases(&["rtc"])
            .choices(&["UTC", "local"]),
    ],
    begins_anew: Retry::Always,
    module: Some(&Timezone),
    ..Row::new("timezone", "sets the time zone, and whether the hardware clock uses UTC or local time")
};

struct Timezone;

impl Module for Timezone {
    fn run<'a>(&'a self, call: Call<'a>) -> BoxFuture<'a, Result<Outcome, Failure>> {
        Box::pin(async move {
            let zone = call.text("name");
            let clock = call.text("hwclock");
            if zone.or(clock).is_none() {
                return Err(wrong("one of the following is required: hwclock, name"));
            }
            if zone.is_some_and(|zone| !is_zone_name(zone)) {
                return Err(wrong(&format!("given timezone \"{}\" is not available", zone.unwrap_or_default())));
            }
            let before = look(&call).await?;
            let sets_zone = differs(zone, &before.zone);
            let sets_clock = differs(clock, &before.clock);
            if !sets_zone && !sets_clock {
                return Ok(Outcome::default());
            }
            if let Some(change) = &call.change {
                for (act, script, value, needed) in [
                    ("set the hardware clock", SET_CLOCK, clock, sets_clock),
                    ("set the time zone", SET, zone, sets_zone),
                ] {
                    if let Some(value) = value.filter(|_| needed) {
                        done(&call, act, &change.script(act, script, &[&before.how, value], None).await?)?;
                    }
                }
                let after = look(&call).await?;
                if differs(zone, &after.zone) || differs(clock, &after.clock) {
                    let text = after.lines(zone, clock).replace('\n', "; ");
                    return Err(wrong(&format!("{}: the host did not take the setting: {text}", call.host)));
                }
            }
            let wanted = Clock {
                zone: zone.unwrap_or_default().to_owned(),
                clock: clock.unwrap_or_default().to_owned(),
                ..Clock::default()
            };
            let before = before.lines(zone, clock);
            let after = wanted.lines(zone, clock);
            let diff = Diff { path: "timezone".to_owned(), before, after };
            Ok(Outcome { changed: true, diff: Vec::from_iter(call.diff.then_some(diff)), ..Outcome::default() })
        })
    }
}

fn is_zone_name(zone: &str) -> bool {
    !zone.is_empty()
        && !zone.starts_with(['/', '-'])
        && zone.chars().all(|c| c.is_ascii_alphanumeric() || "/_+-".contains(c))
}

fn differs(wanted: Option<&str>, current: &str) -> bool {
    wanted.is_some_and(|wanted| wanted != current)
}

fn wrong(msg: &str) -> Failure {
    Failure::new(Fault::Failed, format!("timezone: {msg}"))
}

/// How a host keeps its time.
#[derive(Clone, Debug, Default)]
struct Clock {
    /// What keeps it: systemd, or files as on a distribution.
    how: String,
    zone: String,
    clock: String,
}

impl Clock {
    /// The settings that the task names, a line each.
    fn lines(&self, zone: Option<&str>, clock: Option<&str>) -> String {
        let line = |name: &str, value: &str| format!("{name}: {value}\n");
        let clock = clock.map(|_| line("hwclock", &self.clock));
        let zone = zone.map(|_| line("name", &self.zone));
        [clock, zone].into_iter().flatten().collect()
    }
}

async fn look(call: &Call<'_>) -> Result<Clock, Failure> {
    let args = [call.text("name").unwrap_or_default(), call.text("hwclock").unwrap_or_default()];
    let ran = call.probe.script("read the time zone", LOOK, &args, None).await?;
    done(call, "read the time zone", &ran)?;
    let text = String::from_utf8_lossy(&ran.stdout);
    let mut lines = text.lines().map(ToOwned::to_owned);
    let mut next = || lines.next().unwrap_or_default();
    Ok(Clock { how: next(), zone: next(), clock: next() })
}

fn done(call: &Call<'_>, act: &str, ran: &Ran) -> Result<(), Failure> {
    if ran.success() {
        return Ok(());
    }
    Err(Failure::on(Fault::Failed, call.host, format!("{act}: {}", ran.words())))
}
