"""Uses the S3 service at a URL through boto3."""
import io
import sys

import boto3
from botocore.exceptions import ClientError

s3 = boto3.client("s3", endpoint_url=sys.argv[1])


def code_of(call, **arguments):
    try:
        call(Bucket="data", **arguments)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return "ok"


s3.create_bucket(Bucket="data")
keys = ["a/100%25", "a/b c+d", "a/é", "z"]
for key in keys:
    s3.put_object(Bucket="data", Key=key, Body=key.encode(), Metadata={"writer-epoch": "7"})
for listing in "list_objects", "list_objects_v2":
    pages = s3.get_paginator(listing).paginate(Bucket="data", PaginationConfig={"PageSize": 1})
    assert [o["Key"] for page in pages for o in page["Contents"]] == keys
assert s3.head_object(Bucket="data", Key="z")["Metadata"] == {"writer-epoch": "7"}
assert code_of(s3.get_object, Key="z", IfMatch='"0"') == "PreconditionFailed"
assert code_of(s3.put_object_tagging, Key="z", Tagging={"TagSet": []}) == "NotImplemented"
assert s3.get_object(Bucket="data", Key="z")["Body"].read() == b"z"

large, copy = bytes(range(251)) * 40_000, io.BytesIO()  # it takes several parts and ranges
s3.upload_fileobj(io.BytesIO(large), "data", "z")
s3.download_fileobj("data", "z", copy)
assert copy.getvalue() == large

s3.copy({"Bucket": "data", "Key": "z"}, "data", keys[0])  # it copies parts
assert s3.get_object(Bucket="data", Key=keys[0])["Body"].read() == large
assert s3.list_objects_v2(Bucket="data", Prefix="none")["KeyCount"] == 0
assert "Status" not in s3.get_bucket_versioning(Bucket="data")

assert code_of(s3.delete_bucket) == "BucketNotEmpty"
many = [{"Key": str(n)} for n in range(1001)]
assert code_of(s3.delete_objects, Delete={"Objects": many}) == "MalformedXML"
s3.delete_objects(Bucket="data", Delete={"Objects": [{"Key": key} for key in keys]})
assert code_of(s3.delete_bucket) == "ok"
assert code_of(s3.get_object, Key="z") == "NoSuchBucket"
