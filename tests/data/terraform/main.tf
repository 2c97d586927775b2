# The source of the JSON files in this folder, which Terraform 1.11.4 made with the AWS provider 6.46.0 and a Stator as its endpoint.
# They are minified, the provider's name is shortened, and the plan lacks the field "configuration".
resource "aws_dynamodb_table" "orders" {
  name             = "shop-orders"
  billing_mode     = "PAY_PER_REQUEST"
  hash_key         = "pk"
  range_key        = "sk"
  stream_enabled   = true
  stream_view_type = "NEW_IMAGE"
  tags             = { team = "shop" }

  dynamic "attribute" {
    for_each = { pk = "S", sk = "S", city = "S", total = "N" }
    content {
      name = attribute.key
      type = attribute.value
    }
  }
  global_secondary_index {
    name               = "by-city"
    hash_key           = "city"
    projection_type    = "INCLUDE"
    non_key_attributes = ["note"]
  }
  global_secondary_index {
    name            = "by-total"
    projection_type = "ALL"
    key_schema {
      attribute_name = "total"
      key_type       = "HASH"
    }
  }
  local_secondary_index {
    name            = "largest"
    range_key       = "total"
    projection_type = "KEYS_ONLY"
  }
  ttl {
    attribute_name = "expires"
    enabled        = true
  }
  point_in_time_recovery {
    enabled = true
  }
}

resource "terraform_data" "suffix" {
  input = "late"
}

module "queue" {
  for_each = { mail = "mail", late = terraform_data.suffix.output }
  source   = "./queue"
  name     = "queue-${each.value}"
}
