"""A second evaluator of IAM policies, written from the language's documentation alone: slow, plain, without the product's code. And
random policies, requests and contexts whose parts fit each other often enough for every rule to decide sometimes.
"""

import base64
import datetime
import functools
import ipaddress
import json
import re

ACCOUNT = "000000000000"
USER = f"arn:aws:iam::{ACCOUNT}:user/alice"
ROLE = f"arn:aws:iam::{ACCOUNT}:role/app"
SESSION = f"arn:aws:sts::{ACCOUNT}:assumed-role/app/build"
TABLE = "arn:aws:dynamodb:us-east-1:000000000000:table/"


# --- the language


def single(context, key):
    value = context.get(key.lower())
    return value if isinstance(value, str) else None


def regex(text, context, *, wildcards, variables):
    """The pattern, or None where one of its variables has no value."""
    out = []
    at = 0
    while at < len(text):
        if variables and text.startswith("${", at):
            end = text.index("}", at)
            inside, at = text[at + 2 : end], end + 1
            if inside in ("*", "?", "$"):
                out.append(re.escape(inside))
                continue
            key, _, default = inside.partition(",")
            value = single(context, key.strip())
            if value is None and default:
                value = default.strip()[1:-1]
            if value is None:
                return None
            out.append(re.escape(value))
            continue
        letter = text[at]
        at += 1
        if wildcards and letter in "*?":
            out.append(".*" if letter == "*" else ".")
        else:
            out.append(re.escape(letter))
    return "".join(out)


def fits(text, value, context, *, wildcards=True, variables=True, ignore_case=False):
    pattern = regex(text, context, wildcards=wildcards, variables=variables)
    return pattern is not None and re.fullmatch(pattern, value, re.DOTALL | re.ASCII | (re.IGNORECASE if ignore_case else 0)) is not None


def number(text):
    try:
        return float(text) if re.fullmatch(r"[-+]?[0-9.]+([eE][-+]?[0-9]+)?", text) else None
    except ValueError:
        return None


def date(text):
    if re.fullmatch(r"[0-9]+", text):
        return float(text)
    try:
        moment = datetime.datetime.fromisoformat(text)
    except ValueError:
        return None
    return moment.replace(tzinfo=moment.tzinfo or datetime.UTC).timestamp()


def address(text):
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None


def compared(read, relation):
    def test(given, wanted, _context, _variables):
        value = read(given)
        return value is not None and relation(value, read(wanted))

    return test


def arn_fits(given, wanted, context, variables):
    patterns = wanted.split(":", 5)
    parts = given.split(":", len(patterns) - 1)
    return len(parts) == len(patterns) and all(
        fits(pattern, part, context, variables=variables) for pattern, part in zip(patterns, parts, strict=True)
    )


def string_test(**how):
    return lambda given, wanted, context, variables: fits(wanted, given, context, variables=variables, **how)


def in_network(given, wanted, _context, _variables):
    value = address(given)
    network = ipaddress.ip_network(wanted, strict=False)
    return value is not None and value.version == network.version and value in network


TESTS = {
    "StringEquals": string_test(wildcards=False),
    "StringEqualsIgnoreCase": string_test(wildcards=False, ignore_case=True),
    "StringLike": string_test(),
    "Bool": lambda given, wanted, _context, _variables: given.lower() == wanted.lower(),
    "BinaryEquals": lambda given, wanted, _context, _variables: given == wanted,
    "IpAddress": in_network,
    "ArnEquals": arn_fits,
    "ArnLike": arn_fits,
}
for kind, reader in (("Numeric", number), ("Date", date)):
    TESTS[f"{kind}Equals"] = compared(reader, lambda a, b: a == b)
    TESTS[f"{kind}LessThan"] = compared(reader, lambda a, b: a < b)
    TESTS[f"{kind}LessThanEquals"] = compared(reader, lambda a, b: a <= b)
    TESTS[f"{kind}GreaterThan"] = compared(reader, lambda a, b: a > b)
    TESTS[f"{kind}GreaterThanEquals"] = compared(reader, lambda a, b: a >= b)
NEGATED = {
    "StringNotEquals": "StringEquals",
    "StringNotEqualsIgnoreCase": "StringEqualsIgnoreCase",
    "StringNotLike": "StringLike",
    "NumericNotEquals": "NumericEquals",
    "DateNotEquals": "DateEquals",
    "NotIpAddress": "IpAddress",
    "ArnNotEquals": "ArnEquals",
    "ArnNotLike": "ArnLike",
}


def many(value):
    return value if isinstance(value, list) else [value]


def condition_holds(operator, key, wanted, context, variables):
    given = context.get(key.lower(), [])
    is_list = isinstance(given, list)
    given = many(given)
    wanted = [str(one).lower() if isinstance(one, bool) else str(one) for one in many(wanted)]
    if operator == "Null":
        return any((one.lower() == "true") == (not given) for one in wanted)
    quantifier, _, name = operator.rpartition(":")
    if name.endswith("IfExists"):
        name = name.removesuffix("IfExists")
        if not given:
            return True
    if not given:
        return quantifier == "ForAllValues" or (not quantifier and name in NEGATED)
    if not quantifier and is_list:
        return False
    test = TESTS[NEGATED.get(name, name)]
    results = [any(test(one, other, context, variables) for other in wanted) != (name in NEGATED) for one in given]
    return any(results) if quantifier == "ForAnyValue" else all(results)


def principal_closeness(principal, case):
    """0: not named; then the account, everybody, the role, the caller himself."""
    if principal == "*":
        return 2
    best = 0
    for name in many(principal.get("AWS", [])):
        if name == "*":
            best = max(best, 2)
        elif name in (ACCOUNT, f"arn:aws:iam::{ACCOUNT}:root"):
            best = max(best, 1)
        elif name == case["caller"]:
            best = max(best, 4)
        elif case.get("role") and name == case["identity"]:
            best = max(best, 3)
    return best


def applies(statement, case, variables):
    """How closely the statement names the caller; 0: it does not apply."""
    context = case["context"]
    denies = statement["Effect"].lower() == "deny"
    names = many(statement.get("Action", statement.get("NotAction")))
    if any(fits(name, case["action"], context, variables=False, ignore_case=True) for name in names) == ("NotAction" in statement):
        return 0
    names = many(statement.get("Resource", statement.get("NotResource")))
    named = any(fits(name, case["resource"], context, variables=variables) for name in names)
    if "NotResource" in statement:
        unknown = any(regex(name, context, wildcards=True, variables=variables) is None for name in names)
        if named or (unknown and not denies):
            return 0
    elif not named:
        return 0
    closeness = 4
    if "Principal" in statement:
        closeness = principal_closeness(statement["Principal"], case)
    elif "NotPrincipal" in statement:
        closeness = 0 if principal_closeness(statement["NotPrincipal"], case) else 2
    conditions = (
        condition_holds(operator, key, wanted, context, variables)
        for operator, keys in statement.get("Condition", {}).items()
        for key, wanted in keys.items()
    )
    return closeness if all(conditions) else 0


def examine(policy, case):
    """(the first statement that denies, the one that allows and names the caller most closely, how closely)."""
    document = json.loads(policy["text"])
    variables = document.get("Version") == "2012-10-17"
    allowed, closest = None, 0
    for position, statement in enumerate(many(document["Statement"]), 1):
        closeness = applies(statement, case, variables)
        if closeness and statement["Effect"].lower() == "deny":
            return position, None, 0
        if closeness > closest:
            allowed, closest = position, closeness
    return None, allowed, closest


def decide(case):
    found = {"identity": [], "boundary": [], "session": [], "resource": []}
    for policy in case["policies"]:
        found[policy["kind"]].append(examine(policy, case))
    for kind in ("identity", "boundary", "session", "resource"):
        for denied, _, _ in found[kind]:
            if denied:
                return f"denied {kind} {denied}"
    by_resource, closeness = next(((allowed, closeness) for _, allowed, closeness in found["resource"]), (None, 0))
    if closeness == 4:
        return f"allowed resource {by_resource}"
    by_identity = next((allowed for _, allowed, _ in found["identity"] if allowed), None)
    if not by_identity and closeness < 2:
        return "nothing allows identity"
    for kind in ("boundary", "session"):
        if found[kind] and not found[kind][0][1]:
            return f"nothing allows {kind}"
    return f"allowed identity {by_identity}" if by_identity else f"allowed resource {by_resource}"


# --- random cases

ACTIONS = ["dynamodb:GetItem", "dynamodb:PutItem", "dynamodb:Query", "dynamodb:BatchGetItem", "sts:AssumeRole"]
ACTION_PATTERNS = [*ACTIONS, "*", "dynamodb:*", "dynamodb:*Item", "DynamoDB:get*", "dynamodb:?utItem", "dynamodb:Batch*", "s3:*"]
RESOURCES = [TABLE + name for name in ("orders", "orders/index/by-date", "alice-notes", "users", "a*b")]
RESOURCE_PATTERNS = [
    *RESOURCES,
    *("*", TABLE + "*", TABLE + "orders*", TABLE + "${aws:username}-*", TABLE + "*/index/*", TABLE + "user?", "arn:aws:dynamodb:*:*:table/orders"),
    *(TABLE + "${aws:PrincipalTag/team, 'users'}", TABLE + "${dynamodb:none}", TABLE + "a${*}b", "arn:aws:s3:::*"),
]
TEXTS = ["alice", "Alice", "bob", "a*", "*", "al?ce", "", "${aws:username}", "${$}", "ALL_ATTRIBUTES", "é", "?", "alice,bob"]
NUMBERS = ["0", "1", "-1", "1.5", "1e3", "1000", "17"]
DATES = ["2026-12-24T10:30:00Z", "2026-12-24", "2026-12-25T00:00:00+01:00", "1798108200", "0"]
ADDRESSES = ["10.0.0.1", "10.0.0.0/8", "10.0.0.0/31", "192.168.1.1", "0.0.0.0/0", "::1", "2001:db8::/32", "2001:db8::17"]
ARNS = [USER, ROLE, "arn:aws:iam::*:user/*", "arn:*", "*", "arn:aws:iam::000000000000:user/a?ice", "arn:aws:iam:*:*:*:*"]
# By the family of an operator: its keys, and the values that policies compare them with.
FAMILIES = {
    "String": (["aws:username", "dynamodb:LeadingKeys", "dynamodb:Attributes", "dynamodb:Select", "aws:PrincipalTag/team"], TEXTS),
    "Numeric": (["test:Number"], NUMBERS),
    "Date": (["aws:CurrentTime", "aws:EpochTime"], DATES),
    "Bool": (["aws:SecureTransport"], ["true", "false", True, False, "TRUE"]),
    "Binary": (["test:Binary"], [base64.b64encode(one).decode() for one in (b"a", b"bc", b"")]),
    "Address": (["aws:SourceIp"], ADDRESSES),
    "Arn": (["aws:PrincipalArn"], ARNS),
    "Null": (["aws:username", "dynamodb:LeadingKeys", "test:Number"], ["true", "false", True, False]),
}


def family_of(operator):
    if "IpAddress" in operator:
        return "Address"
    return next(family for family in FAMILIES if operator.startswith(family))


@functools.cache
def operators():
    return [*TESTS, *NEGATED, "Null"]


def one_or_many(random, values):
    return random.choice(values) if random.random() < 0.6 else random.sample(values, random.randint(1, min(3, len(values))))


def random_condition(random):
    operator = random.choice(operators())
    keys, values = FAMILIES[family_of(operator)]
    key = random.choice(keys)
    if operator != "Null":
        operator = random.choice(["", "", "ForAllValues:", "ForAnyValue:"]) + operator + random.choice(["", "", "", "IfExists"])
    return operator, random.choice([key, key.lower(), key.upper()]), one_or_many(random, values)


def random_statement(random, kind):
    statement = {"Effect": random.choice(["Allow", "Allow", "Allow", "Deny", "allow"])}
    statement[random.choice(["Action"] * 5 + ["NotAction"])] = one_or_many(random, ACTION_PATTERNS)
    statement[random.choice(["Resource"] * 5 + ["NotResource"])] = one_or_many(random, RESOURCE_PATTERNS)
    if kind == "resource":
        named = [USER, ROLE, SESSION, ACCOUNT, f"arn:aws:iam::{ACCOUNT}:root", "*", "arn:aws:iam::111111111111:root"]
        principal = random.choice(["*", {"AWS": one_or_many(random, named)}, {"Service": "backup.amazonaws.com"}])
        statement[random.choice(["Principal"] * 5 + ["NotPrincipal"])] = principal
    conditions = {}
    for _ in range(random.choice([0, 0, 1, 1, 2, 3])):
        operator, key, values = random_condition(random)
        keys = conditions.setdefault(operator, {})
        if key.lower() not in map(str.lower, keys):  # one key twice is no policy
            keys[key] = values
    if conditions:
        statement["Condition"] = conditions
    return statement


def random_policy(random, kind):
    statements = [random_statement(random, kind) for _ in range(random.randint(1, 4))]
    document = {"Statement": statements if len(statements) > 1 or random.random() < 0.5 else statements[0]}
    if random.random() < 0.85:
        document["Version"] = random.choice(["2012-10-17"] * 4 + ["2008-10-17"])
    return {"kind": kind, "text": json.dumps(document)}


def random_context(random):
    def some(values):
        return random.sample(values, random.randint(0, 3))

    everything = {
        "aws:username": "alice",
        "aws:principaltag/team": random.choice(["users", "orders", "*"]),
        "dynamodb:leadingkeys": some(["alice", "bob", "Alice", "*", "é"]),
        "dynamodb:attributes": some(["alice", "bob", ""]),
        "dynamodb:select": random.choice(["ALL_ATTRIBUTES", "COUNT"]),
        "test:number": random.choice([*NUMBERS, "many"]),
        "test:binary": random.choice(["YQ==", "YmM="]),
        "aws:currenttime": random.choice(["2026-12-24T10:30:00Z", "2026-12-23T23:00:00Z"]),
        "aws:epochtime": random.choice(["1798108200", "0"]),
        "aws:securetransport": random.choice(["true", "false"]),
        "aws:sourceip": random.choice(["10.0.0.1", "10.0.0.2", "192.168.1.1", "::1", "2001:db8::17", "nowhere"]),
        "aws:principalarn": random.choice([USER, ROLE]),
    }
    return {key: value for key, value in everything.items() if random.random() < 0.8}


def random_case(random):
    role = random.random() < 0.3
    kinds = ["identity"] * random.choice([0, 1, 1, 2]) + [
        kind for kind, share in (("boundary", 0.2), ("session", 0.2 if role else 0), ("resource", 0.4)) if random.random() < share
    ]
    case = {
        "policies": [random_policy(random, kind) for kind in kinds],
        "action": random.choice(ACTIONS),
        "resource": random.choice([*RESOURCES, "*"]),
        "context": random_context(random),
        "identity": ROLE if role else USER,
        "caller": SESSION if role else USER,
    }
    return case | {"role": "app"} if role else case
