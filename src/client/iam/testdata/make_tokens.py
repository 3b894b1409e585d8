"""Prints tokens.txt: the tokens that aws-msk-iam-sasl-signer-python gives for the keys and the time of iam_token_test.cc. Sends nothing."""
import datetime
import importlib
from unittest import mock

auth, credentials, signer = map(importlib.import_module, ("botocore.auth", "botocore.credentials", "aws_msk_iam_sasl_signer.MSKAuthTokenProvider"))

for session in (None, "to/ken+="):
    keys = credentials.Credentials("id", "se/cret+", session)
    with mock.patch.object(auth, "get_current_datetime", return_value=datetime.datetime(2028, 2, 29, 3, 4, 5, tzinfo=datetime.UTC)):
        print(vars(signer)["__construct_auth_token"]("eu-west-1", keys)[0])
