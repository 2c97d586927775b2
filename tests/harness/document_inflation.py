"""Policies, filters of triggers and templates of any size, each with what it is applied to."""

import json
from collections.abc import Callable
from typing import Any

from harness.cost_probe import Input
from harness.request_inflation import Case
from harness.request_samples import TABLE_ARN, Json


def policy(statements: list[Json], values: list[str], table: str = "music") -> Input:
    full = [{"Effect": "Allow", "Action": "dynamodb:*", "Resource": "*"} | statement for statement in statements]
    return Input("policy", "\n".join([json.dumps({"Version": "2012-10-17", "Statement": full}), TABLE_ARN + table, *values]))


def like(patterns: list[str], operator: str = "ForAnyValue:StringLike") -> list[Json]:
    return [{"Condition": {operator: {"dynamodb:Attributes": patterns}}}]


def names(count: int) -> list[str]:
    return [f"a{number:05}" for number in range(count)]


# Each of a policy's patterns is tried on each of the request's values, so only one of those two lists grows at a time.
POLICIES: dict[str, Callable[[int], Input]] = {
    "statements": lambda n: policy([{"Sid": name, "Resource": TABLE_ARN + name} for name in names(12 * n)], []),
    "actions": lambda n: policy([{"Action": [f"dynamodb:*{name}*" for name in names(90 * n)]}], []),
    "resources": lambda n: policy([{"Resource": [f"{TABLE_ARN}*{name}*" for name in names(28 * n)]}], [], "a" * 255),
    "patterns": lambda n: policy(like([f"{name}*" for name in names(170 * n)]), ["b"] * 100),
    "literals and values": lambda n: policy(like(names(170 * n), "ForAllValues:StringEquals"), names(170 * n)),
    "values": lambda n: policy(like(["b*"] * 10), names(5000 * n)),
    "long suffix": lambda n: policy(like(["*" + "a" * 1900 * n + "b"]), ["a" * 6000 * n]),
    "long piece": lambda n: policy(like(["*" + "a" * 1900 * n + "b*"]), ["a" * 6000 * n]),
    # A piece with question marks takes a step for each 64 of its bytes and each byte of the value, so only the value grows.
    "question marks": lambda n: policy(like(["*" + "a?" * 300 + "b*"]), ["a" * 6000 * n]),
    "stars": lambda n: policy(like(["*a" * 900 * n + "b"]), ["a" * 6000 * n]),
    "variables": lambda n: policy(like(["${aws:username}" * 120 * n], "StringLike"), ["a" * 64]),
    "ignoring case": lambda n: policy(like(["A" * 1900 * n + "b"], "StringEqualsIgnoreCase"), ["a" * 6000 * n]),
}

# Both sides are large in these, and each takes another way through the evaluation. All exceed the limit on its work.
COSTLY_POLICIES = {
    "prefixes": policy(like(["b*"] * 3000), names(20_000)),
    "long prefixes": policy(like(["a" * 200 + "b*"] * 90), ["a" * 250] * 5000),
    "pieces": policy(like(["*aab*"] * 2000), ["a" * 60_000]),
    "many pieces": policy(like(["*a" * 9000 + "b"]), ["a" * 9000] * 500),
    "short pieces with question marks": policy(like(["*" + "?" * 14 + "b*"] * 800), ["a" * 60_000]),
    "long pieces with question marks": policy(like(["*" + "a?" * 300 + "b*"] * 30), ["a" * 60_000] * 20),
    "variables": policy(like(["${aws:UserAgent}b"] * 900), ["a" * 60_000]),
    "variables that are lists": policy(like(["${dynamodb:Attributes, 'b'}"] * 600), names(20_000)),
    "numbers": policy(like(["1"] * 3000, "ForAnyValue:NumericEquals"), ["2" * 100] * 1000),
    "addresses": policy(like(["::1"] * 2000, "ForAnyValue:IpAddress"), ["::2"] * 5000),
    "ARNs": policy(like(["*:*:*:*:*:b"] * 1000, "ForAnyValue:ArnLike"), [":::::a"] * 5000),
}


def event_filter(image: Json, record: Json) -> Input:
    return Input("filter", "\n".join(json.dumps({"dynamodb": {"NewImage": one}}) for one in (image, record)))


def wide_image(count: int) -> Json:
    return {name: {"S": "x"} for name in names(count)}


def long_text(n: int) -> Json:
    return {"t": {"S": "a" * 39_000 * n}}


FILTERS: dict[str, Callable[[int], Input]] = {
    "fields": lambda n: event_filter({f"b{name}": [{"exists": False}] for name in names(10 * n)}, wide_image(20_000)),
    "attributes": lambda n: event_filter({"b": [{"exists": False}]}, wide_image(4000 * n)),
    "choices": lambda n: event_filter({"$or": [{name: {"S": ["y"]}} for name in names(10 * n)]}, wide_image(20_000)),
    "literals": lambda n: event_filter({"t": {"SS": names(30 * n)}}, {"t": {"SS": [f"b{name}" for name in names(2000)]}}),
    "elements": lambda n: event_filter({"t": {"L": {"S": ["y"]}}}, {"t": {"L": [{"S": "x"}] * 5000 * n}}),
    "wildcard": lambda n: event_filter({"t": {"S": [{"wildcard": "*" + "a" * 390 * n + "b*"}]}}, long_text(n)),
    "stars": lambda n: event_filter({"t": {"S": [{"wildcard": "*a" * 190 * n + "b"}]}}, long_text(n)),
    "ignoring case": lambda n: event_filter({"t": {"S": [{"suffix": {"equals-ignore-case": "A" * 390 * n}}]}}, long_text(n)),
}


def template(name: Any, **sections: Json) -> Input:
    """A table whose tag has the value `name`."""
    properties = {
        "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}],
        "BillingMode": "PAY_PER_REQUEST",
        "Tags": [{"Key": "name", "Value": name}],
    }
    resources = sections.pop("Resources", {}) | {"Music": {"Type": "AWS::DynamoDB::Table", "Properties": properties}}
    return Input("template", json.dumps(sections | {"Resources": resources}))


def parameters(count: int) -> Json:
    return {name: {"Default": ""} for name in names(count)}


def references(count: int) -> str:
    return "".join(f"${{{name}}}" for name in names(count))


def list_parameter(count: int) -> Json:
    return {"P": {"Type": "CommaDelimitedList", "Default": "," * count}}


# These take the number of their elements.
TEMPLATES: dict[str, Callable[[int], Input]] = {
    "Sub of parameters": lambda n: template({"Fn::Sub": references(n)}, Parameters=parameters(n)),
    "Sub of variables": lambda n: template({"Fn::Sub": [references(n), dict.fromkeys(names(n), "")]}),
    "Sub of a list": lambda n: template({"Fn::Sub": ["${v}" * 2 * n, {"v": [""] * 2 * n}]}),
    "Sub of a list parameter": lambda n: template({"Fn::Sub": "${P}" * 10 * n}, Parameters=list_parameter(10 * n)),
    "Split": lambda n: template({"Fn::Select": [1, {"Fn::Split": ["a" * 40 * n + "b", "a" * 80 * n + "bx"]}]}),
    "Join": lambda n: template({"Fn::Join": ["", [{"Ref": name} for name in names(n)]]}, Parameters=parameters(n)),
    "mappings": lambda n: template(
        {"Fn::Join": ["", [{"Fn::FindInMap": ["M", name, "v"]} for name in names(n // 2)]]},
        Mappings={"M": {name: {"v": ""} for name in names(n // 2)}},
    ),
    "resources": lambda n: template("x", Resources={name: {"Type": "AWS::SQS::Queue"} for name in names(n)}),
}


def scaled(make: Callable[[int], Input], size: int) -> Callable[[int], Input]:
    return lambda tenths: make(size * tenths // 10)


def document_cases(template_size: int) -> list[Case]:
    """Reading YAML is slow, so it takes large templates to show a linear search for names."""
    templates = {name: scaled(make, template_size) for name, make in TEMPLATES.items()}
    kinds = {"policy": POLICIES, "filter": FILTERS, "template": templates}
    return [Case(f"{kind} {name}", make) for kind, makers in kinds.items() for name, make in makers.items()]
