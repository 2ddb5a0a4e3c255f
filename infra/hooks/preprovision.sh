#!/bin/sh
# In a new environment, has the app itself find out who calls, registers it in Microsoft Entra, and makes function keys that have no role of
# their own readers'. Tells one that was there before. Run by azd before it provisions.
set -eu

if [ -n "${PIPELINE_DEFAULT_ROLE:-}" ] || [ -n "${GITHUB_ACTIONS:-}" ]; then
  exit 0
fi
if [ -z "${AZURE_FUNCTION_APP_NAME:-}" ]; then
  azd env set PIPELINE_DEFAULT_ROLE reader
  azd env set PIPELINE_SIGN_IN app
  if [ -z "${PIPELINE_ENTRA_CLIENT_ID:-}" ]; then
    if client=$(sh "$(dirname "$0")/register.sh" "pipeline-$AZURE_ENV_NAME"); then
      azd env set PIPELINE_ENTRA_CLIENT_ID "$client"
      echo "Microsoft Entra sign-in is enabled, and you have the operator role. To give others access, assign them an app role in pipeline-$AZURE_ENV_NAME."
    else
      echo "Could not register the app in Microsoft Entra; sign-in will use keys. To add a registration, see infra/README.md#sign-in."
    fi
  fi
  echo "The function key 'default' will have the operator role."
else
  echo "Every unlisted function key has the operator role. To limit all keys except 'default' to the reader role, run: azd env set PIPELINE_DEFAULT_ROLE reader"
fi
