"""Prints signatures.txt: the target and the Authorization header that botocore gives each request of s3_test.cc. Sends nothing."""
import datetime
import importlib
from unittest import mock

auth, awsrequest, config, credentials, utils = (
    importlib.import_module(f"botocore.{name}") for name in ("auth", "awsrequest", "config", "credentials", "utils"))
REQUESTS: list[tuple[str, str, dict[str, str], dict[str, str], str]] = [
    ("GET", "t-a_b/0/1.log", {}, {"range": "bytes=0-9"}, ""),
    ("DELETE", "a b//ü+%&=?#*~/../x", {}, {}, ""),
    ("GET", "", {"continuation-token": "a+b/c==", "list-type": "2", "prefix": "a b/ü"}, {}, ""),
    ("POST", "k", {"uploads": ""}, {"x-amz-storage-class": "STANDARD_IA"}, ""),
    ("PUT", "k", {"partNumber": "1", "uploadId": "u/+"}, {"content-md5": "kAFQmDzST7DWlj99KOF/cg=="}, ""),
    ("POST", "k", {"uploadId": "u"}, {}, "<a/>"),
]
for host, base, token in (("127.0.0.1:9000", "/b", None), ("b.localhost", "", "to/ken+=")):
    for method, key, query, headers, body in REQUESTS:
        target = base + "/" + utils.percent_encode(key, safe="/~") if key else base or "/"
        target += "?" + utils.percent_encode_sequence(query) if query else ""
        request = awsrequest.AWSRequest(method, f"https://{host}{target}", headers, body.encode())
        request.context["client_config"] = config.Config(s3={"payload_signing_enabled": "content-md5" not in headers})
        now = datetime.datetime(2028, 2, 29, 3, 4, 5, tzinfo=datetime.UTC)
        with mock.patch.object(auth, "get_current_datetime", return_value=now):
            auth.S3SigV4Auth(credentials.Credentials("id", "se/cret+", token), "s3", "eu-west-1").add_auth(request)
        print(target, request.headers["Authorization"])
