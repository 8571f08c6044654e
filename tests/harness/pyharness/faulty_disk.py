"""Controls the library tests/harness/preload/faulty_disk.cc."""

import struct

from .deployment import Deployment

CONTROL = struct.Struct("I44xQ")  # the first and the last member of DiskControl in preload/control.h


class FaultyDisk:
    """The disk of one node. Create it before that node starts."""

    def __init__(self, site: Deployment, node: int) -> None:
        self._path = site.root / "disk-control"
        self._path.write_bytes(CONTROL.pack(0, 0))
        site.environment.update(LD_PRELOAD=str(site.programs / "libfaulty_disk.so"), CHASQUI_FAULTY_DISK=str(self._path),
                                CHASQUI_FAULTY_DISK_ROOT=str(site.data(node)))

    def set_faults(self, sync_delay_ms: int = 0, free_bytes_max: int = 0) -> None:
        """Replaces the faults. Without arguments, the disk is healthy."""
        with self._path.open("r+b") as control:
            control.write(CONTROL.pack(sync_delay_ms, free_bytes_max))
