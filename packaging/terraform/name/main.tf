# One DNS name of a team, with its service and its records. docs/teams.md has an example.

terraform {
  required_providers {
    restapi = {
      source  = "Mastercard/restapi"
      version = "~> 3.0"
    }
  }
}

variable "name" {
  description = "The full domain name, in lower case and without a final dot."
  type        = string
}

variable "service" {
  description = "The keys of the service, as in the section `services` of fairway.yaml. Null: the name has only records."
  type        = any
  default     = null
}

variable "records" {
  description = "Static records without their name, such as \"300 MX 10 mail.example.com.\"."
  type        = list(string)
  default     = []
}

locals {
  # A conditional would convert both of its results to one type.
  parts = concat(
    [for service in [var.service] : { service = service } if service != null],
    [for records in [var.records] : { records = records } if length(records) > 0],
  )
}

resource "restapi_object" "this" {
  path          = "/v1/names"
  object_id     = var.name
  create_method = "PUT"
  create_path   = "/v1/names/{id}"
  data          = jsonencode(merge(local.parts...))

  lifecycle {
    # An update would write the new name and leave the old one.
    replace_triggered_by = [terraform_data.name]
  }
}

resource "terraform_data" "name" {
  input = var.name
}

output "name" {
  description = "The domain name. A resource that refers to it waits until the name is stored."
  value       = restapi_object.this.id
}
