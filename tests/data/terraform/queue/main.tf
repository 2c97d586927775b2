variable "name" {}

resource "aws_dynamodb_table" "this" {
  name           = var.name
  hash_key       = "id"
  read_capacity  = 3
  write_capacity = 4

  attribute {
    name = "id"
    type = "N"
  }
}
