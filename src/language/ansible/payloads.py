"""What Ansible sends to a host to run a module there. The helper imports it."""

from __future__ import annotations

import base64
import hashlib
import io
import re
import zipfile
from typing import Any

Json = dict[str, Any]


class Payloads:
    """Splits a module's payload into an archive, which a host can keep, and the script of one call."""

    LITERAL = re.compile(rb"'([A-Za-z0-9+/=]{4000,})'")
    READ = b"__import__('base64').b64encode(open('@ARCHIVE@', 'rb').read()).decode()"

    def __init__(self) -> None:
        self.archives: dict[str, bytes] = {}
        self._names: dict[bytes, str] = {}

    def split(self, payload: bytes) -> Json | None:
        """Return the archive's SHA-256, and the script, in which @ARCHIVE@ stands for its path."""
        found = self.LITERAL.search(payload)
        if not found:
            return None
        if not (name := self._names.get(found[1])):
            archive = self._without_dates(base64.b64decode(found[1]))
            name = self._names[found[1]] = hashlib.sha256(archive).hexdigest()
            self.archives[name] = archive
        # An argument may be the placeholder: it is in a literal, where \x40 is an @.
        before, after = (
            part.replace(b"@ARCHIVE@", rb"\x40ARCHIVE@") for part in (payload[: found.start()], payload[found.end() :])
        )
        script = before + self.READ + after
        return {"archive": name, "script": script.decode()}

    @staticmethod
    def _without_dates(archive: bytes) -> bytes:
        """Write the archive again: Ansible dates its entries, so that each run has another hash."""
        output = io.BytesIO()
        with zipfile.ZipFile(io.BytesIO(archive)) as old, zipfile.ZipFile(output, "w") as new:
            for name in sorted(old.namelist()):
                entry = zipfile.ZipInfo(name, date_time=(1980, 1, 1, 0, 0, 0))
                entry.compress_type = zipfile.ZIP_DEFLATED
                new.writestr(entry, old.read(name))
        return output.getvalue()
