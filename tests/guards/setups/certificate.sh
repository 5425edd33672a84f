# Prints a key and a certificate that has signed itself, for all hosts of a lab.
openssl req -x509 -newkey rsa:2048 -nodes -keyout - -days 2 -subj /CN=lab \
    -addext "subjectAltName=$(printf 'IP:10.78.0.1%s,' 1 2 3 4 5)IP:127.0.0.1" 2>/dev/null
