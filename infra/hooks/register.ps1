# Registers the app in Microsoft Entra under a name, with its roles, lets the Azure CLI sign people in to it, and makes whoever runs this an
# operator. Prints the new registration's client id; exits with 2 if only the role could not be assigned. After a failure, pass that id
# as the second argument to finish the same registration.
param([Parameter(Mandatory)][ValidatePattern('^[^"\\]+$')][string] $name, [string] $client)
$ErrorActionPreference = 'Stop'
Set-StrictMode -Version Latest

$infra = Join-Path $PSScriptRoot '..'
$graph = 'https://graph.microsoft.com/v1.0'
$operator = '0b9a4c7e-3d52-4f7b-8a61-2f0f6b0e1c03'
$pause = if ($env:PIPELINE_HOOK_PAUSE_SECONDS) { [int] $env:PIPELINE_HOOK_PAUSE_SECONDS } else { 10 }

# Entra replicates new objects with a delay, during which requests that name them fail. Only the last attempt shows its error.
function Invoke-WithRetry([string] $what, [scriptblock] $action) {
    for ($attempt = 1; $attempt -le 12; $attempt++) {
        $result = if ($attempt -lt 12) { & $action 2>$null } else { & $action }
        if ($result) { return $result }
        if ($attempt -lt 12) { Start-Sleep -Seconds $pause }
    }
    throw "Could not $what."
}

# Returns a value, or nothing if the command fails.
function Get-Value {
    $value = az @args --only-show-errors --output tsv
    if ($LASTEXITCODE -eq 0) { $value }
}

# Bodies go through files: Windows takes the quotation marks out of arguments.
function Send([string] $method, [string] $path, [string] $file) {
    az rest --only-show-errors --output none --method $method --url "$graph/$path" --headers Content-Type=application/json --body "@$file"
    $LASTEXITCODE -eq 0
}

function Test-Role {
    [bool] (Get-Value rest --url "$graph/$assignments" --query "value[?principalId=='$me' && appRoleId=='$operator'].id")
}

# The app accepts tokens from the subscription's tenant, and az registers in the tenant of its own default subscription.
if ($env:AZURE_SUBSCRIPTION_ID) {
    $wanted = Get-Value account show --subscription $env:AZURE_SUBSCRIPTION_ID --query tenantId
    if (-not $wanted) { throw "az has no access to subscription $env:AZURE_SUBSCRIPTION_ID. Run 'az login'." }
    if ($wanted -ne (Get-Value account show --query tenantId)) {
        throw "az uses another tenant than the subscription. Run: az account set --subscription $env:AZURE_SUBSCRIPTION_ID"
    }
}

$body = [IO.Path]::GetTempFileName()
try {
    # 'az ad app create' would take over anybody's registration with the same display name.
    if (-not $client) {
        [IO.File]::WriteAllText($body, "{`"displayName`": `"$name`", `"signInAudience`": `"AzureADMyOrg`"}")
        $client = Get-Value rest --method POST --url "$graph/applications" --headers Content-Type=application/json --query appId --body "@$body"
        if (-not $client) { throw 'Could not create the registration.' }
    }
    $client
    $application = Invoke-WithRetry "find the new registration $client" { Get-Value ad app list --app-id $client --query '[0].id' }
    [IO.File]::WriteAllText($body, "{`"identifierUris`": [`"api://$client`"]}")
    foreach ($patch in $body, (Join-Path $infra 'entra-app.json'), (Join-Path $infra 'entra-clients.json')) {
        $null = Invoke-WithRetry 'configure the registration' { Send PATCH "applications/$application" $patch }
    }
    $principal = Invoke-WithRetry 'create the enterprise application' {
        $found = Get-Value ad sp list --filter "appId eq '$client'" --query '[0].id'
        if ($found) { $found } else { Get-Value ad sp create --id $client --query id }
    }
    $assignments = "servicePrincipals/$principal/appRoleAssignedTo"
    try {
        $me = Get-Value ad signed-in-user show --query id
        if (-not $me) { throw 'Could not assign you the operator role: az is not signed in as a user.' }
        [IO.File]::WriteAllText($body, "{`"principalId`": `"$me`", `"resourceId`": `"$principal`", `"appRoleId`": `"$operator`"}")
        $null = Invoke-WithRetry 'assign you the operator role' { (Test-Role) -or ((Send POST $assignments $body) -and (Test-Role)) }
    }
    catch {
        [Console]::Error.WriteLine("$_")
        exit 2
    }
    exit 0
}
catch {
    # The caller still needs the id that was printed.
    [Console]::Error.WriteLine("$_")
    exit 1
}
finally {
    [IO.File]::Delete($body)
}
