# Prints the running units that systemd stops with `$1`, one per line. An order to stop also applies to every unit that requires the stopped one, is
# bound to it, is part of it or is configured to follow it, whatever its type, and from there on to others, whether it is running or not
# (systemd.unit(5), Requires=, BindsTo=, PartOf=, PropagatesStopTo= and the table of their inverses; systemd v252 src/core/unit-dependency-atom.c,
# UNIT_ATOM_PROPAGATE_STOP). An order to start does not apply in the same way. A unit that only wants the stopped one stays as it is.
companions() {
    known=" $1 $(systemctl show -p Id -- "$1" | sed -n 's/^Id=//p') " next=$1 all=
    while [ -n "$next" ]; do
        # A unit name contains no blanks.
        found=$(systemctl show -p RequiredBy,RequisiteOf,BoundBy,ConsistsOf,PropagatesStopTo -- $next) || return 1
        next=
        for name in $(printf '%s\n' "$found" | sed -n 's/^[A-Za-z]*=//p'); do
            # The keeper of gates starts these again (remote/gate/).
            case $name in quorate-hold-*) continue ;; esac
            case $known in *" $name "*) continue ;; esac
            known="$known$name " next="$next $name" all="$all $name"
        done
    done
    for name in $all; do
        case $(systemctl show -p ActiveState -- "$name") in
        *=active | *=activating | *=reloading | *=refreshing) printf '%s\n' "$name" ;;
        *=?*) ;;
        *) return 1 ;;
        esac
    done
}
