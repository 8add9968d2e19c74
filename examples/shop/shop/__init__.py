"""A small online shop that leaves its slow and unreliable work to Baton."""

import os
from pathlib import Path

DATA = Path(os.environ.get("SHOP_DATA", "data"))
