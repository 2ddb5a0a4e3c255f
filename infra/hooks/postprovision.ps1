# Deploys the alert rules, and Redis if it is chosen. The app works without them, so a failure is reported and does not stop 'azd up'.
# Run by azd after it provisions.
$ErrorActionPreference = 'Stop'
Set-StrictMode -Version Latest

$pause = if ($env:PIPELINE_HOOK_PAUSE_SECONDS) { [int] $env:PIPELINE_HOOK_PAUSE_SECONDS } else { 20 }
$isDeployed = $false

# Sets $isDeployed.
function Deploy-Module([string] $module, [string[]] $parameters) {
    $script:isDeployed = $false
    $template = Join-Path $PSScriptRoot "../modules/$module.bicep"
    try {
        az deployment group create --only-show-errors --output none `
            --subscription $env:AZURE_SUBSCRIPTION_ID --resource-group $env:AZURE_RESOURCE_GROUP --name $module --template-file $template `
            --parameters "environmentName=$env:AZURE_ENV_NAME" @parameters
        $script:isDeployed = $LASTEXITCODE -eq 0
    } catch {
        Write-Output "$_"
    }
}

foreach ($attempt in 1..3) {
    Deploy-Module alerts @(
        "actionGroupName=$env:AZURE_ALERT_GROUP", "email=$env:AZURE_ALERT_EMAIL",
        "workspaceName=$env:AZURE_LOG_WORKSPACE", "systemTopicName=$env:AZURE_EVENT_GRID_TOPIC",
        "eventHubsHostName=$env:AZURE_EVENT_HUBS_NAMESPACE", "streamLagEvents=$env:AZURE_ALERT_LAG_EVENTS")
    if ($isDeployed) { break }
    if ($attempt -lt 3) { Start-Sleep -Seconds $pause }
}

if ($isDeployed) {
    Write-Output 'The alert rules are deployed.'
} else {
    Write-Output ("WARNING: could not deploy the alert rules. The app works without them. " +
        "Fix the error above, then run 'azd hooks run postprovision'.")
}

# One attempt takes minutes, and a cache that has failed blocks the next.
if ($env:AZURE_REDIS_NAME) {
    Write-Output 'Deploying Redis, which can take several minutes.'
    Deploy-Module redis @(
        "name=$env:AZURE_REDIS_NAME", "sku=$env:AZURE_REDIS_SKU", "identityName=$env:AZURE_IDENTITY_NAME",
        "networkName=$env:AZURE_VIRTUAL_NETWORK", "endpointName=$env:AZURE_REDIS_ENDPOINT_NAME")
    if ($isDeployed) {
        Write-Output 'Redis is deployed.'
    } else {
        Write-Output ('WARNING: could not deploy Redis. Without it, simulations and trainings exchange their messages through blobs, ' +
            'and warn of that.')
        Write-Output ("If the cache $env:AZURE_REDIS_NAME has failed, delete it. Then run 'azd hooks run postprovision'. " +
            'See functions/docs/operate/exchange.md#if-the-cache-fails-to-deploy.')
    }
}
exit 0
