"""Tests that a client reads certificates and tokens as editors and shells save them."""

from __future__ import annotations

import ssl
import tempfile
import unittest
from pathlib import Path

import internals

CERTIFICATE = """\
-----BEGIN CERTIFICATE-----
MIIBNDCB56ADAgECAhRQExaYaSnL2hX+SpcTyNT8E2ZzxzAFBgMrZXAwDzENMAsG
A1UEAwwEVGVzdDAgFw0yNzAxMDMxNjQ4MzBaGA8yMTI2MTIxMDE2NDgzMFowDzEN
MAsGA1UEAwwEVGVzdDAqMAUGAytlcAMhAKDfo4gqvO45X35abDGl7dsrFsxxSh1d
Wlzk6udaO2j8o1MwUTAdBgNVHQ4EFgQUw4s8cVJWiC3PqIZ42J+jDiE6RQMwHwYD
VR0jBBgwFoAUw4s8cVJWiC3PqIZ42J+jDiE6RQMwDwYDVR0TAQH/BAUwAwEB/zAF
BgMrZXADQQCPx0A7EehVg7e1A31gD/nyxbIgUFXg+YQfklBOSXG9I7YPH1Cd/FVz
G+v5b13LAYMQ5cuDh8jqmsuLJmscFDUA
-----END CERTIFICATE-----
"""


class EditedFiles(unittest.TestCase):
    def trusted(self, content: bytes) -> list[bytes]:
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "ca.pem")
            file.write_bytes(content)
            return list(internals._tls_context(str(file)).get_ca_certs(binary_form=True))

    def test_a_certificate_is_the_same_however_its_file_is_saved(self) -> None:
        for encoding in ("cp1252", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be"):
            for end in ("\n", "\r\n", "\r"):
                for text in (CERTIFICATE, f"# Zürich\n{CERTIFICATE}"):
                    self.assertEqual([ssl.PEM_cert_to_DER_cert(CERTIFICATE)],
                                     self.trusted(text.replace("\n", end).encode(encoding)))

    def test_a_file_without_a_certificate_does_not_stand_for_those_of_the_system(self) -> None:
        for content in (b"", b"\xff\xfe", b"text"):
            self.assertRaises(ssl.SSLError, self.trusted, content)

    def test_a_token_loses_the_mark_of_its_file(self) -> None:
        transport = internals._Transport("http://127.0.0.1:1", token="\ufeffsecret\r\n")
        self.assertEqual("Bearer secret", transport._headers["Authorization"])


if __name__ == "__main__":
    unittest.main()
