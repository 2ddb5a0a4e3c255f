#!/bin/sh
# Deploys the alert rules, and Redis if it is chosen. The app works without them, so a failure is reported and does not stop 'azd up'.
# Run by azd after it provisions.
set -eu

modules=$(cd "$(dirname "$0")/../modules" && pwd)

# Takes the name of a module, and its parameters.
deploy() {
  module=$1
  shift
  az deployment group create --only-show-errors --output none \
    --subscription "${AZURE_SUBSCRIPTION_ID:-}" --resource-group "${AZURE_RESOURCE_GROUP:-}" \
    --name "$module" --template-file "$modules/$module.bicep" --parameters "environmentName=${AZURE_ENV_NAME:-}" "$@"
}

deploy_alerts() {
  for attempt in 1 2 3; do
    if deploy alerts "actionGroupName=${AZURE_ALERT_GROUP:-}" "email=${AZURE_ALERT_EMAIL:-}" \
      "workspaceName=${AZURE_LOG_WORKSPACE:-}" "systemTopicName=${AZURE_EVENT_GRID_TOPIC:-}" \
      "eventHubsHostName=${AZURE_EVENT_HUBS_NAMESPACE:-}" "streamLagEvents=${AZURE_ALERT_LAG_EVENTS:-}"
    then
      echo "The alert rules are deployed."
      return
    fi
    [ "$attempt" = 3 ] || sleep "${PIPELINE_HOOK_PAUSE_SECONDS:-20}"
  done
  echo "WARNING: could not deploy the alert rules. The app works without them. Fix the error above, then run 'azd hooks run postprovision'."
}

# One attempt takes minutes, and a cache that has failed blocks the next.
deploy_redis() {
  echo "Deploying Redis, which can take several minutes."
  if deploy redis "name=$AZURE_REDIS_NAME" "sku=${AZURE_REDIS_SKU:-}" "identityName=${AZURE_IDENTITY_NAME:-}" \
    "networkName=${AZURE_VIRTUAL_NETWORK:-}" "endpointName=${AZURE_REDIS_ENDPOINT_NAME:-}"
  then
    echo "Redis is deployed."
  else
    echo "WARNING: could not deploy Redis. Without it, simulations and trainings exchange their messages through blobs, and warn of that."
    echo "If the cache $AZURE_REDIS_NAME has failed, delete it. Then run 'azd hooks run postprovision'." \
      "See functions/docs/operate/exchange.md#if-the-cache-fails-to-deploy."
  fi
}

deploy_alerts
[ -z "${AZURE_REDIS_NAME:-}" ] || deploy_redis
