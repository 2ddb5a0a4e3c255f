# Deploys with a federated credential: GitHub proves to Entra ID which repository and branch this is, and no secret is kept anywhere.
# 'azd pipeline config' looks for this file by its name, and makes the credential and the variables. A variable that the repository
# does not have is an empty text here, which azd takes for one that is not set.
name: deploy
on:
  workflow_dispatch:
    inputs:
      provision:
        description: Provision the resources before deploying the app
        type: boolean
        default: true
permissions:
  contents: read
  id-token: write
concurrency:
  group: deploy-${{ vars.AZURE_ENV_NAME }}
  cancel-in-progress: false
jobs:
  deploy:
    # For a private network: a runner within it, named by the variable PIPELINE_RUNNER.
    runs-on: ${{ vars.PIPELINE_RUNNER || 'ubuntu-latest' }}
    timeout-minutes: 60
    env:
      AZURE_CLIENT_ID: ${{ vars.AZURE_CLIENT_ID }}
      AZURE_TENANT_ID: ${{ vars.AZURE_TENANT_ID }}
      AZURE_SUBSCRIPTION_ID: ${{ vars.AZURE_SUBSCRIPTION_ID }}
      AZURE_ENV_NAME: ${{ vars.AZURE_ENV_NAME }}
      AZURE_LOCATION: ${{ vars.AZURE_LOCATION }}
      PIPELINE_VNET_ENABLED: ${{ vars.PIPELINE_VNET_ENABLED }}
      PIPELINE_VNET_ADDRESS_PREFIX: ${{ vars.PIPELINE_VNET_ADDRESS_PREFIX }}
      PIPELINE_DURABLE_BACKEND: ${{ vars.PIPELINE_DURABLE_BACKEND }}
      PIPELINE_TASK_HUB: ${{ vars.PIPELINE_TASK_HUB }}
      PIPELINE_TRAINING: ${{ vars.PIPELINE_TRAINING }}
      PIPELINE_DURABLE_TASK_SKU: ${{ vars.PIPELINE_DURABLE_TASK_SKU }}
      PIPELINE_ZONE_REDUNDANT: ${{ vars.PIPELINE_ZONE_REDUNDANT }}
      PIPELINE_INSTANCE_MEMORY_MB: ${{ vars.PIPELINE_INSTANCE_MEMORY_MB }}
      PIPELINE_MAXIMUM_INSTANCES: ${{ vars.PIPELINE_MAXIMUM_INSTANCES }}
      PIPELINE_CORE_QUOTA: ${{ vars.PIPELINE_CORE_QUOTA }}
      PIPELINE_ALWAYS_READY: ${{ vars.PIPELINE_ALWAYS_READY }}
      PIPELINE_STREAMS: ${{ vars.PIPELINE_STREAMS }}
      PIPELINE_STREAM_SCALE_OUT: ${{ vars.PIPELINE_STREAM_SCALE_OUT }}
      PIPELINE_INPUT_HUBS: ${{ vars.PIPELINE_INPUT_HUBS }}
      PIPELINE_OUTPUT_HUBS: ${{ vars.PIPELINE_OUTPUT_HUBS }}
      PIPELINE_REDIS_SKU: ${{ vars.PIPELINE_REDIS_SKU }}
      PIPELINE_RUNNER_POOL: ${{ vars.PIPELINE_RUNNER_POOL }}
      PIPELINE_RUNNER_IMAGE: ${{ vars.PIPELINE_RUNNER_IMAGE }}
      PIPELINE_RUNNER_SIZE: ${{ vars.PIPELINE_RUNNER_SIZE }}
      PIPELINE_MAXIMUM_RUNNERS: ${{ vars.PIPELINE_MAXIMUM_RUNNERS }}
      PIPELINE_HUB_PARTITIONS: ${{ vars.PIPELINE_HUB_PARTITIONS }}
      PIPELINE_HUB_RETENTION_HOURS: ${{ vars.PIPELINE_HUB_RETENTION_HOURS }}
      PIPELINE_HUB_THROUGHPUT_UNITS: ${{ vars.PIPELINE_HUB_THROUGHPUT_UNITS }}
      PIPELINE_HUB_MAXIMUM_THROUGHPUT_UNITS: ${{ vars.PIPELINE_HUB_MAXIMUM_THROUGHPUT_UNITS }}
      PIPELINE_DATA_RETENTION_DAYS: ${{ vars.PIPELINE_DATA_RETENTION_DAYS }}
      PIPELINE_HIERARCHICAL_NAMESPACE: ${{ vars.PIPELINE_HIERARCHICAL_NAMESPACE }}
      PIPELINE_DATA_READERS: ${{ vars.PIPELINE_DATA_READERS }}
      PIPELINE_DATA_WRITERS: ${{ vars.PIPELINE_DATA_WRITERS }}
      PIPELINE_EVENT_SENDERS: ${{ vars.PIPELINE_EVENT_SENDERS }}
      PIPELINE_LOG_RETENTION_DAYS: ${{ vars.PIPELINE_LOG_RETENTION_DAYS }}
      PIPELINE_ALERT_EMAIL: ${{ vars.PIPELINE_ALERT_EMAIL }}
      PIPELINE_STREAM_LAG_EVENTS: ${{ vars.PIPELINE_STREAM_LAG_EVENTS }}
      PIPELINE_DEFAULT_ROLE: ${{ vars.PIPELINE_DEFAULT_ROLE }}
      PIPELINE_OPERATOR_KEYS: ${{ vars.PIPELINE_OPERATOR_KEYS }}
      PIPELINE_SIGN_IN: ${{ vars.PIPELINE_SIGN_IN }}
      PIPELINE_ENTRA_CLIENT_ID: ${{ vars.PIPELINE_ENTRA_CLIENT_ID }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-dotnet@v4
        with:
          dotnet-version: 11.0.x
      - uses: Azure/setup-azd@v2
      # The hooks call Azure through az.
      - uses: azure/login@v2
        with:
          client-id: ${{ vars.AZURE_CLIENT_ID }}
          tenant-id: ${{ vars.AZURE_TENANT_ID }}
          subscription-id: ${{ vars.AZURE_SUBSCRIPTION_ID }}
      - name: Sign azd in
        run: azd auth login --client-id "$AZURE_CLIENT_ID" --tenant-id "$AZURE_TENANT_ID" --federated-credential-provider github
      - name: Provision
        if: inputs.provision
        run: azd provision --no-prompt
      - name: Learn what is there
        if: ${{ !inputs.provision }}
        run: azd env refresh --no-prompt
      - name: Deploy
        run: azd deploy --no-prompt
