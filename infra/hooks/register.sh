#!/bin/sh
# Registers the app in Microsoft Entra under a name, with its roles, lets the Azure CLI sign people in to it, and makes whoever runs this an
# operator. Prints the new registration's client id; exits with 2 if only the role could not be assigned. After a failure, pass that id
# as the second argument to finish the same registration.
set -eu

name=${1:?Specify the name of the app registration.}
client=${2:-}
infra=$(cd "$(dirname "$0")/.." && pwd)
graph=https://graph.microsoft.com/v1.0
operator=0b9a4c7e-3d52-4f7b-8a61-2f0f6b0e1c03

fail() { echo "register: $1" >&2; exit 1; }

# Entra replicates new objects with a delay, during which requests that name them fail. Only the last attempt shows its error.
retry() {
  for _ in 1 2 3 4 5 6 7 8 9 10 11; do
    "$@" 2>/dev/null && return 0
    sleep "${PIPELINE_HOOK_PAUSE_SECONDS:-10}"
  done
  "$@"
}

# Prints a value; fails if there is none.
get() { value=$(az "$@" --only-show-errors --output tsv) && [ -n "$value" ] && echo "$value"; }

send() { az rest --only-show-errors --output none --method "$1" --url "$graph/$2" --headers Content-Type=application/json --body "$3"; }

service_principal() { get ad sp list --filter "appId eq '$client'" --query '[0].id' || get ad sp create --id "$client" --query id; }

has_role() {
  get rest --url "$graph/$assignments" --query "value[?principalId=='$me' && appRoleId=='$operator'].id" >/dev/null
}

assign_role() {
  has_role && return 0
  send POST "$assignments" "{\"principalId\": \"$me\", \"resourceId\": \"$principal\", \"appRoleId\": \"$operator\"}" && has_role
}

# The app accepts tokens from the subscription's tenant, and az registers in the tenant of its own default subscription.
if [ -n "${AZURE_SUBSCRIPTION_ID:-}" ]; then
  wanted=$(get account show --subscription "$AZURE_SUBSCRIPTION_ID" --query tenantId) \
    || fail "az has no access to subscription $AZURE_SUBSCRIPTION_ID. Run 'az login'."
  [ "$(get account show --query tenantId)" = "$wanted" ] \
    || fail "az uses another tenant than the subscription. Run: az account set --subscription $AZURE_SUBSCRIPTION_ID"
fi

# 'az ad app create' would take over anybody's registration with the same display name.
if [ -z "$client" ]; then
  case $name in *[\"\\]*) fail "the name must not contain quotation marks or backslashes." ;; esac
  client=$(get rest --method POST --url "$graph/applications" --headers Content-Type=application/json --query appId \
    --body "{\"displayName\": \"$name\", \"signInAudience\": \"AzureADMyOrg\"}") || fail "could not create the registration."
fi
echo "$client"
application=$(retry get ad app list --app-id "$client" --query '[0].id') || fail "could not find the new registration $client."
for patch in "{\"identifierUris\": [\"api://$client\"]}" "@$infra/entra-app.json" "@$infra/entra-clients.json"; do
  retry send PATCH "applications/$application" "$patch" || fail "could not configure the registration $client."
done
principal=$(retry service_principal) || fail "could not create the enterprise application."
assignments=servicePrincipals/$principal/appRoleAssignedTo
if ! { me=$(get ad signed-in-user show --query id) && retry assign_role; }; then
  echo "register: could not assign you the operator role." >&2
  exit 2
fi
