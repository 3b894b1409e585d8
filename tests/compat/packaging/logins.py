"""Logs in to a packaged node."""
import ssl

from harness import sasl
from harness.client import Closed, Connection

PASSWORD = 'p"a\\ss$&é'


def is_served(port, tls=None, login=None, *credentials, host="127.0.0.1"):
    try:
        with Connection(port, host=host, tls=tls) as connection:
            if login:
                login(connection, *credentials)
            return bool(connection.call("Metadata", 12, {"topics": []})["brokers"])
    except (Closed, ssl.SSLError, ConnectionResetError, sasl.Rejected):
        return False
