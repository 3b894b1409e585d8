"""The messages of protos/shop as Python classes, made without protoc."""
import pathlib

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format, timestamp_pb2

PROTOS = pathlib.Path(__file__).parent / "protos"
MONEY_FILE = """
name: "shop/money.proto" package: "shop" syntax: "proto3"
message_type {
  name: "Money"
  field { name: "currency" number: 1 type: TYPE_STRING }
  field { name: "cents" number: 2 type: TYPE_SINT32 }
}"""
ORDER_FILE = """
name: "shop/order.proto" package: "shop" syntax: "proto3"
dependency: ["google/protobuf/timestamp.proto", "shop/money.proto"]
message_type { name: "Key" field { name: "region" number: 1 type: TYPE_STRING } }
message_type {
  name: "Order"
  nested_type {
    name: "Line"
    field { name: "item" number: 1 type: TYPE_STRING }
    field { name: "price" number: 2 type: TYPE_MESSAGE type_name: ".shop.Money" }
  }
  field { name: "id" number: 1 type: TYPE_INT64 }
  field { name: "lines" number: 2 label: LABEL_REPEATED type: TYPE_MESSAGE type_name: ".shop.Order.Line" }
  field { name: "placed" number: 3 type: TYPE_MESSAGE type_name: ".google.protobuf.Timestamp" }
  oneof_decl { name: "payment" }
  field { name: "card" number: 4 type: TYPE_STRING oneof_index: 0 }
  field { name: "voucher" number: 5 type: TYPE_BYTES oneof_index: 0 }
}"""

_pool = descriptor_pool.DescriptorPool()
_pool.AddSerializedFile(timestamp_pb2.DESCRIPTOR.serialized_pb)
for _file in (MONEY_FILE, ORDER_FILE):
    _pool.Add(text_format.Parse(_file, descriptor_pb2.FileDescriptorProto()))
Key, Order, Line = (message_factory.GetMessageClass(_pool.FindMessageTypeByName(f"shop.{name}")) for name in ("Key", "Order", "Order.Line"))

LINE = Line(item="čaj", price={"currency": "CZK", "cents": -250})
LINE_JSON = {"item": "čaj", "price": {"currency": "CZK", "cents": -250}}
ORDER = Order(id=2**63 - 1, lines=[LINE], placed={"seconds": 1_700_000_000}, voucher=b"\x00\xff")
ORDER_JSON = {"id": "9223372036854775807", "lines": [LINE_JSON], "placed": "2023-11-14T22:13:20Z", "voucher": "AP8="}
