# Hashes its input of about $1 bytes with SHA-256. For 1 MB and more it uses OpenSSL where that works: OpenSSL has the processor's own instructions for
# it, and takes a fifth of the time of `sha256sum` in Debian 12. The sum of nothing shows that it works, and prints its answer in the same form.
sha256() {
    case $1 in
    ???????*)
        case $(openssl dgst -sha256 -r </dev/null 2>/dev/null) in
        e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855\ *) openssl dgst -sha256 -r; return ;;
        esac
        ;;
    esac
    sha256sum
}
