# Chooses the sign-in defaults of a new environment, each unless it is set, and registers the app in Microsoft Entra. A registration that
# failed is retried on the next run. Run by azd before it provisions.
$ErrorActionPreference = 'Stop'
Set-StrictMode -Version Latest

# A workflow takes all variables from the repository.
if ($env:GITHUB_ACTIONS) {
    exit 0
}

# The later hooks need the Azure CLI, whose sign-in is separate from azd's.
try {
    az account get-access-token --output none
    $isSignedIn = $LASTEXITCODE -eq 0
} catch {
    $isSignedIn = $false
}

if (-not $isSignedIn) {
    Write-Output "The Azure CLI is missing or not signed in, so nothing was provisioned. Run 'az login', and then 'azd up' again."
    exit 1
}

$pending = $env:PIPELINE_ENTRA_PENDING -eq 'true'
if (-not $env:AZURE_FUNCTION_APP_NAME) {
    if (-not $env:PIPELINE_DEFAULT_ROLE) { azd env set PIPELINE_DEFAULT_ROLE reader }
    if (-not $env:PIPELINE_SIGN_IN) { azd env set PIPELINE_SIGN_IN app }
    if (-not $env:PIPELINE_OPERATOR_KEYS) { Write-Output "The function key 'default' will have the operator role." }
    $pending = $true
} elseif (-not $env:PIPELINE_DEFAULT_ROLE) {
    Write-Output "Every unlisted function key has the operator role. To limit all keys except 'default' to the reader role, run: azd env set PIPELINE_DEFAULT_ROLE reader"
}

if (-not $pending -or $env:PIPELINE_ENTRA_CLIENT_ID) {
    exit 0
}

# Many environments of a tenant have the same name.
$name = "pipeline-$env:AZURE_ENV_NAME"
if ($env:AZURE_SUBSCRIPTION_ID) { $name += '-' + ($env:AZURE_SUBSCRIPTION_ID -replace '(?<=^.{8}).*') }
azd env set PIPELINE_ENTRA_PENDING true
$client = $null
$status = 1
try {
    $client = & (Join-Path $PSScriptRoot 'register.ps1') $name $env:PIPELINE_ENTRA_UNFINISHED
    $status = $LASTEXITCODE
} catch {
    Write-Output "$_"
}

if ($status -notin 0, 2) {
    if ($client) { azd env set PIPELINE_ENTRA_UNFINISHED $client }
    Write-Output "Could not register the app in Microsoft Entra; sign-in will use keys. The next 'azd up' tries again. See functions/docs/operate/azure.md#sign-in."
    exit 0
}

azd env set PIPELINE_ENTRA_CLIENT_ID $client
azd env set PIPELINE_ENTRA_PENDING false
if ($env:PIPELINE_ENTRA_UNFINISHED) { azd env set PIPELINE_ENTRA_UNFINISHED '' }
if ($status -eq 0) {
    Write-Output "Microsoft Entra sign-in is enabled, and you have the operator role. To give others access, assign them an app role in $name."
} else {
    Write-Output "Microsoft Entra sign-in is enabled, but you have no role yet. Ask an administrator for the app role Operator in $name."
}
exit 0
