# A server with TLS that wants a client's certificate, a login and a token. It repeats a wrong token in its answer.
cat >/usr/local/bin/page <<'END'
import base64, http.server, ssl

class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_known = self.headers["Authorization"] == "Basic " + base64.b64encode(b"watch:sesame/1").decode()
        has_token = self.headers["X-Token"] == "sesame-2"
        body = ('{"nodes": 3}' if has_token else f"no such token: {self.headers['X-Token']}").encode()
        self.send_response(401 if not is_known else 200 if has_token else 500)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("/etc/lab.pem")
context.load_verify_locations("/etc/lab.pem")
context.verify_mode = ssl.CERT_REQUIRED
server = http.server.HTTPServer(("127.0.0.1", 8443), Page)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
END
printf '[Service]\nExecStart=/usr/bin/python3 /usr/local/bin/page\n' >/etc/systemd/system/page.service
systemctl daemon-reload
systemctl enable --quiet --now page
until ss -ltn | grep -q :8443; do sleep 0.2; done
