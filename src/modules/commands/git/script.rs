//! What the host does with git. The scripts get names and values as arguments, print what changed as lines of a name and a value, and send everything
//! that git prints to standard error.

/// Functions for both scripts.
macro_rules! beginning {
    () => {
        r#"
set -u
while [ $# -gt 0 ]; do eval "$1=\$2"; shift 2; done
exec 3>&1 1>&2
export LC_ALL=C GIT_TERMINAL_PROMPT=0
export GIT_SSH_COMMAND="${GIT_SSH:-${GIT_SSH_COMMAND:-ssh}} $ssh"
tell() { printf '%s\n' "$*" >&3; }
fail() { printf '%s\n' "$*"; exit 1; }
command -v "$git" > /dev/null || fail "the host has no $git; install its package git"
case $repo in
    '~') repo=file://$HOME ;;
    '~/'*) repo=file://$HOME/${repo#??} ;;
    /*) repo=file://$repo ;;
esac
[ -z "$mask" ] || umask "$mask"

in_dest() { "$git" -C "$dest" "$@"; }
# Prints the commit of a branch, then of a tag, of the repository $1.
branch_of() { "$git" ls-remote "$1" "refs/heads/$version" | cut -f 1; }
tag_of() { "$git" ls-remote "$1" "refs/tags/$version" "refs/tags/$version^{}" | tail -n 1 | cut -f 1; }
# Prints the branch of HEAD; the remote's, if HEAD is a commit.
head_branch() {
    branch=$(in_dest symbolic-ref -q --short HEAD) ||
        branch=$(in_dest symbolic-ref --short "refs/remotes/$remote/HEAD") ||
        fail "HEAD is not a branch, and the main branch of $remote is not known"
    printf '%s\n' "${branch#"$remote"/}"
}
exists() {
    [ -n "$dest" ] || return 1
    if [ -n "$bare" ]; then [ -e "$dest/config" ]; else [ -e "$dest/.git" ]; fi
}
# Whether the remote has another URL than the task says; `file://` makes no difference.
has_other_url() {
    url=$(in_dest ls-remote --get-url "$remote")
    [ "$url" != "$repo" ] && [ "$(readlink -m -- "${url#file://}")" != "$(readlink -m -- "${repo#file://}")" ]
}
has_changes() { [ -z "$bare" ] && in_dest status --porcelain | grep -qv '^??'; }
# Prints the commit that $1 has for the version.
remote_head() {
    "$git" ls-remote "$1" HEAD > /dev/null || exit 1
    if [ "$version" = HEAD ]; then
        if exists; then version=$(head_branch) || exit 1; found=$(branch_of "$1"); version=HEAD
        else found=$("$git" ls-remote "$1" HEAD | head -n 1 | cut -f 1); fi
    else
        found=$(branch_of "$1")
        [ -n "$found" ] || found=$(tag_of "$1")
        [ -n "$found" ] || case $version in
            *[!0-9a-f]*) ;;
            *) found=$version ;;
        esac
    fi
    [ -n "$found" ] || fail "Could not determine remote revision for $version"
    printf '%s\n' "$found"
}
"#
    };
}

/// Says what an update would do.
pub(super) const FORETELL: &str = concat!(
    beginning!(),
    r#"
if ! exists; then
    after=$(remote_head "$repo") || exit 1
    tell "after $after"; tell "changed yes"
    exit 0
fi
before=$(in_dest rev-parse HEAD)
tell "before $before"
if [ -z "$update" ]; then
    tell "after $before"
    [ -z "$archive" ] || tell "changed yes"
    exit 0
fi
if has_changes && [ -z "$force" ]; then fail "Local modifications exist in the destination: $dest (force=no)."; fi
url_changed=false
if has_other_url; then url_changed=true; fi
tell "remote_url_changed $url_changed"
after=$(cd "$dest" && remote_head "$(in_dest ls-remote --get-url "$remote")") || exit 1
tell "after $after"
if [ "$before" != "$after" ] || [ "$url_changed" = true ]; then tell "changed yes"; fi
exit 0
"#
);

/// Clones or updates the repository.
pub(super) const UPDATE: &str = concat!(
    beginning!(),
    r#"
is_branch() { [ -n "$(branch_of "$1")" ]; }
is_tag() { [ -n "$(tag_of "$1")" ]; }
is_local() { in_dest show-ref -q --verify "refs/heads/$version"; }

clone() {
    mkdir -p -- "$(dirname -- "$dest")"
    "$git" ls-remote "$repo" HEAD > /dev/null || exit 1
    known=
    if [ "$version" != HEAD ] && { is_branch "$repo" || is_tag "$repo"; }; then known=yes; fi
    if [ -n "$bare" ]; then set -- --bare; else set -- --origin "$remote"; fi
    if [ -n "$depth" ]; then
        if [ "$version" = HEAD ] || [ -n "$refspec" ]; then set -- "$@" --depth "$depth"
        elif [ -n "$known" ]; then set -- "$@" --depth "$depth" --branch "$version"
        else tell "warning depth is ignored: a shallow clone needs a branch, a tag or a refspec"; fi
    fi
    [ -z "$reference" ] || set -- "$@" --reference "$reference"
    if [ -n "$single_branch" ]; then
        set -- "$@" --single-branch
        [ -z "$known" ] || set -- "$@" --branch "$version"
    fi
    [ -z "$separate_git_dir" ] || set -- "$@" "--separate-git-dir=$separate_git_dir"
    "$git" clone "$@" -- "$repo" "$dest" || exit 1
    if [ -n "$bare" ] && [ "$remote" != origin ]; then in_dest remote add "$remote" "$repo" || exit 1; fi
    [ -z "$refspec" ] || in_dest fetch ${depth:+--depth "$depth"} "$remote" "$refspec" || exit 1
}

fetch() {
    set --
    if [ -n "$depth" ]; then
        if [ -n "$refspec" ]; then set -- "$refspec"
        elif [ "$version" = HEAD ]; then set -- "$(head_branch)"
        elif is_branch "$repo"; then
            set -- "+refs/heads/$version:refs/remotes/$remote/$version"
            [ "$(head_branch)" = "$version" ] || set -- "+refs/heads/$version:refs/heads/$version" "$@"
        elif is_tag "$repo"; then set -- "+refs/tags/$version:refs/tags/$version"; fi
    fi
    if [ $# -gt 0 ]; then
        in_dest fetch --depth "$depth" ${force:+--force} "$remote" "$@" || fail "Failed to download remote objects and refs"
        return
    fi
    if [ -n "$bare" ]; then set -- '+refs/heads/*:refs/heads/*' '+refs/tags/*:refs/tags/*'; fi
    [ -z "$refspec" ] || set -- "$@" "$refspec"
    tags=--tags
    [ -z "$bare" ] || tags=
    in_dest fetch $tags ${force:+--force} "$remote" "$@" || fail "Failed to download remote objects and refs"
}

switch() {
    if [ "$version" = HEAD ]; then
        branch=$(head_branch) || exit 1
        in_dest checkout --force "$branch" -- || fail "Failed to checkout branch $branch"
        in_dest reset --hard "$remote/$branch" -- || fail "Failed to checkout branch $branch"
    elif is_branch "$remote_url"; then
        if [ -n "$depth" ] && ! is_local; then
            in_dest fetch "--depth=$depth" "$remote" "+refs/heads/$version:refs/heads/$version" \
                "+refs/heads/$version:refs/remotes/$remote/$version" || fail "Failed to fetch branch from remote: $version"
        fi
        if ! is_local; then
            in_dest checkout --track -b "$version" "$remote/$version" || fail "Failed to checkout $version"
            return
        fi
        said=$(in_dest checkout --force "$version" --) || fail "Failed to checkout branch version $version"
        if [ -n "$force" ]; then
            in_dest reset --hard "$remote/$version" -- || fail "Failed to checkout $version"
            return
        fi
        case $said in
            *ahead* | *diverged*)
                fail "Unable to advance to $remote/$version because local commits will be lost. Use \`force: yes\` to overwrite local commits." ;;
        esac
        in_dest merge --ff-only "$remote/$version" || fail "Failed to checkout $version"
    else
        in_dest checkout --force "$version" -- || fail "Failed to checkout $version"
    fi
}

verify() {
    act=verify-commit
    [ "$(in_dest cat-file -t "refs/tags/$version" 2> /dev/null)" != tag ] || act=verify-tag
    said=$(in_dest "$act" ${allowed:+--raw} "$version" 2>&1) ||
        fail "Failed to verify GPG signature of commit/tag \"$version\": $said"
    [ -n "$allowed" ] || return 0
    # The last word is the fingerprint of the primary key, also if a subkey signed.
    key=$(printf '%s\n' "$said" | sed -n 's/^\[GNUPG:\] VALIDSIG .* \([0-9A-F]*\)$/\1/p' | head -n 1)
    case " $allowed " in
        *" $key "*) ;;
        *) fail "The gpg_allowlist does not include the public key \"$key\" for this commit" ;;
    esac
}

# Whether a submodule is missing, or has another commit than it should.
submodules_differ() {
    [ -e "$dest/.gitmodules" ] || return 1
    in_dest submodule status | grep -q '^-' && return 0
    in_dest submodule --quiet foreach "'$git' fetch --quiet" || exit 1
    if [ -z "$track_submodules" ]; then in_dest submodule status | grep -q '^[^ ]'; return; fi
    in_dest submodule --quiet foreach '
        branch=$(git config -f "$toplevel/.gitmodules" "submodule.$name.branch") ||
            branch=$(git symbolic-ref --short refs/remotes/origin/HEAD | cut -d / -f 2-)
        [ "$(git rev-parse HEAD)" = "$(git rev-parse "origin/$branch")" ] || echo differs' | grep -q differs
}

pack() {
    case $archive in
        *.zip) format=zip ;;
        *.gz) format=tar.gz ;;
        *.tgz) format=tgz ;;
        *.tar) format=tar ;;
        *) fail "Unable to get file extension from archive file name : $archive" ;;
    esac
    new=$(mktemp -- "$(dirname -- "$archive")/.quorate-XXXXXXXX") || exit 1
    trap 'rm -f -- "$new"' EXIT
    in_dest archive --format "$format" ${archive_prefix:+--prefix "$archive_prefix"} --output "$new" "$version" ||
        fail "Failed to perform archive operation"
    cmp -s -- "$new" "$archive" && return
    chmod "$(printf %04o $((0666 & ~0$(umask))))" "$new" && mv -f -- "$new" "$archive" || exit 1
    tell "changed yes"
}

if ! exists && [ -z "$clone" ]; then
    after=$(remote_head "$repo") || exit 1
    tell "after $after"; tell "changed yes"
    exit 0
fi
before= url_changed=
if ! exists; then
    clone
    [ -z "$verify_commit" ] || verify
else
    before=$(in_dest rev-parse HEAD)
    tell "before $before"
    if [ -n "$separate_git_dir" ] && [ -d "$dest/.git" ]; then
        [ ! -e "$separate_git_dir" ] || fail "Separate-git-dir path $separate_git_dir already exists."
        mv -- "$dest/.git" "$separate_git_dir" && printf 'gitdir: %s' "$separate_git_dir" > "$dest/.git" || exit 1
        tell "git_dir_before $dest/.git"; tell "git_dir_now $separate_git_dir"; tell "changed yes"
    fi
    if [ -z "$update" ]; then
        tell "after $before"
        [ -z "$archive" ] || pack
        exit 0
    fi
    if has_changes; then
        [ -n "$force" ] || fail "Local modifications exist in the destination: $dest (force=no)."
        in_dest reset --hard HEAD -- || exit 1
        tell "msg Local modifications exist in the destination: $dest"; tell "changed yes"
    fi
    url_changed=false
    if has_other_url; then
        in_dest remote set-url "$remote" "$repo" || exit 1
        url_changed=true; tell "changed yes"
    fi
    tell "remote_url_changed $url_changed"
    fetch
fi
remote_url=$repo
if [ -z "$bare" ]; then
    switch
    [ -z "$verify_commit" ] || verify
    if [ -n "$recursive" ] && submodules_differ; then
        tell "submodules_changed true"; tell "changed yes"
        in_dest submodule sync || exit 1
        in_dest submodule update --init --recursive ${track_submodules:+--remote} ${force:+--force} ||
            fail "Failed to init/update submodules"
    fi
fi
after=$(in_dest rev-parse HEAD)
tell "after $after"
[ "$before" = "$after" ] || tell "changed yes"
[ -z "$archive" ] || pack
exit 0
"#
);
