"""Files that people edit, however an editor or a shell has saved them."""

from __future__ import annotations

import io
import os

_BYTE_ORDER_MARK = "\ufeff"


def _open_text(file: str | os.PathLike[str], errors: str = "strict") -> io.TextIOWrapper:
    """Opens a file in UTF-8 or UTF-16, with any line ends. The caller drops the byte order marks.

    Without a mark, our formats begin with a character of ASCII, whose other byte in UTF-16 is zero.
    """
    data = open(file, "rb")
    head = data.peek(2)[:2]
    encoding = ("utf-16-be" if head == b"\xfe\xff" or head[:1] == b"\0"
                else "utf-16-le" if head == b"\xff\xfe" or head[1:] == b"\0" else "utf-8")
    return io.TextIOWrapper(data, encoding, errors)
