"""A mount whose server never responds, like a hard NFS mount during an outage."""

import contextlib
import ctypes
import os
import sys
from collections.abc import Iterator

_MNT_DETACH = 2


@contextlib.contextmanager
def hung_mount(folder: str) -> Iterator[None]:
    """Every access below `folder` blocks until the end, and then fails. Skips the test if it may not mount FUSE."""
    libc = ctypes.CDLL(None, use_errno=True)
    path = os.fsencode(os.path.abspath(folder))
    try:
        device = os.open("/dev/fuse", os.O_RDWR)
        options = f"fd={device},rootmode=40000,user_id={os.getuid()},group_id={os.getgid()}"
        if libc.mount(b"hung", path, b"fuse", ctypes.c_ulong(0), options.encode()) != 0:
            raise OSError(os.strerror(ctypes.get_errno()))
    except OSError as error:
        print(f"skipped: cannot mount FUSE, which requires root and /dev/fuse: {error}")
        sys.exit(77)
    try:
        yield
    finally:
        libc.umount2(path, _MNT_DETACH)
        os.close(device)
