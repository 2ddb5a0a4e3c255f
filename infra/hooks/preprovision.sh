#!/bin/sh
# Chooses the sign-in defaults of a new environment, each unless it is set, and registers the app in Microsoft Entra. A registration that
# failed is retried on the next run. Run by azd before it provisions.
set -eu

# A workflow takes all variables from the repository.
[ -z "${GITHUB_ACTIONS:-}" ] || exit 0

# The later hooks need the Azure CLI, whose sign-in is separate from azd's.
if ! az account get-access-token --output none; then
  echo "The Azure CLI is missing or not signed in, so nothing was provisioned. Run 'az login', and then 'azd up' again."
  exit 1
fi

pending=${PIPELINE_ENTRA_PENDING:-false}
if [ -z "${AZURE_FUNCTION_APP_NAME:-}" ]; then
  [ -n "${PIPELINE_DEFAULT_ROLE:-}" ] || azd env set PIPELINE_DEFAULT_ROLE reader
  [ -n "${PIPELINE_SIGN_IN:-}" ] || azd env set PIPELINE_SIGN_IN app
  [ -n "${PIPELINE_OPERATOR_KEYS:-}" ] || echo "The function key 'default' will have the operator role."
  pending=true
elif [ -z "${PIPELINE_DEFAULT_ROLE:-}" ]; then
  echo "Every unlisted function key has the operator role. To limit all keys except 'default' to the reader role, run: azd env set PIPELINE_DEFAULT_ROLE reader"
fi

if [ "$pending" != true ] || [ -n "${PIPELINE_ENTRA_CLIENT_ID:-}" ]; then
  exit 0
fi

# Many environments of a tenant have the same name.
name=pipeline-$AZURE_ENV_NAME${AZURE_SUBSCRIPTION_ID:+-$(printf %.8s "$AZURE_SUBSCRIPTION_ID")}
azd env set PIPELINE_ENTRA_PENDING true
status=0
client=$(sh "$(dirname "$0")/register.sh" "$name" "${PIPELINE_ENTRA_UNFINISHED:-}") || status=$?
if [ "$status" -ne 0 ] && [ "$status" -ne 2 ]; then
  [ -z "$client" ] || azd env set PIPELINE_ENTRA_UNFINISHED "$client"
  echo "Could not register the app in Microsoft Entra; sign-in will use keys. The next 'azd up' tries again. See functions/docs/operate/azure.md#sign-in."
  exit 0
fi

azd env set PIPELINE_ENTRA_CLIENT_ID "$client"
azd env set PIPELINE_ENTRA_PENDING false
[ -z "${PIPELINE_ENTRA_UNFINISHED:-}" ] || azd env set PIPELINE_ENTRA_UNFINISHED ""
if [ "$status" -eq 0 ]; then
  echo "Microsoft Entra sign-in is enabled, and you have the operator role. To give others access, assign them an app role in $name."
else
  echo "Microsoft Entra sign-in is enabled, but you have no role yet. Ask an administrator for the app role Operator in $name."
fi
