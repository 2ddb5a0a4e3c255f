#!/bin/sh
# Registers the app in Microsoft Entra under a name, with its roles, lets the Azure CLI sign people in to it, and makes whoever runs this an
# operator. Prints the registration's client id. Run by preprovision.sh for new environments; running it again changes nothing.
set -eu

name=${1:?Specify the name of the app registration.}
infra=$(cd "$(dirname "$0")/.." && pwd)
graph=https://graph.microsoft.com/v1.0
operator=0b9a4c7e-3d52-4f7b-8a61-2f0f6b0e1c03

send() { az rest --only-show-errors --output none --method "$1" --url "$graph/$2" --headers Content-Type=application/json --body "$3"; }

client=$(az ad app create --only-show-errors --display-name "$name" --sign-in-audience AzureADMyOrg --query appId --output tsv)
[ -n "$client" ]
send PATCH "applications(appId='$client')" "{\"identifierUris\": [\"api://$client\"]}"
send PATCH "applications(appId='$client')" "@$infra/entra-app.json"
send PATCH "applications(appId='$client')" "@$infra/entra-clients.json"
principal=$(az ad sp list --filter "appId eq '$client'" --query '[0].id' --output tsv)
[ -n "$principal" ] || principal=$(az ad sp create --only-show-errors --id "$client" --query id --output tsv)
me=$(az ad signed-in-user show --query id --output tsv)
send POST "servicePrincipals/$principal/appRoleAssignedTo" "{\"principalId\": \"$me\", \"resourceId\": \"$principal\", \"appRoleId\": \"$operator\"}" 2>/dev/null \
  || echo "The operator role was not assigned: you already have it, or lack permission to assign roles." >&2
echo "$client"
