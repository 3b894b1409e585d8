"""What every black-box test of the project stands on: processes, brokers, waiting, raw connections, the registry of cases.

Python 3.11 and its standard library; librdkafka's Python client, Playwright and the schema validator come from pip (venv.py).
"""
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "tools"))  # the schema compiler and the cache directory
import no_cloud  # noqa: E402

no_cloud.isolate()
