# Registers the app in Microsoft Entra under a name, with its roles, lets the Azure CLI sign people in to it, and makes whoever runs this an
# operator. Prints the registration's client id. Run by preprovision.ps1 for new environments; running it again changes nothing.
param([Parameter(Mandatory)][string] $name)
$ErrorActionPreference = 'Stop'
Set-StrictMode -Version Latest

$infra = Join-Path $PSScriptRoot '..'
$graph = 'https://graph.microsoft.com/v1.0'
$operator = '0b9a4c7e-3d52-4f7b-8a61-2f0f6b0e1c03'

# Bodies go through files: Windows takes the quotation marks out of arguments.
function Send([string] $method, [string] $path, [string] $file) {
    az rest --only-show-errors --output none --method $method --url "$graph/$path" --headers Content-Type=application/json --body "@$file"
    if ($LASTEXITCODE -ne 0) { throw "Microsoft Entra rejected $method $path." }
}

$body = [IO.Path]::GetTempFileName()
try {
    $client = az ad app create --only-show-errors --display-name $name --sign-in-audience AzureADMyOrg --query appId --output tsv
    if (-not $client) { throw 'Could not register the app in Microsoft Entra.' }
    [IO.File]::WriteAllText($body, "{`"identifierUris`": [`"api://$client`"]}")
    Send PATCH "applications(appId='$client')" $body
    Send PATCH "applications(appId='$client')" (Join-Path $infra 'entra-app.json')
    Send PATCH "applications(appId='$client')" (Join-Path $infra 'entra-clients.json')
    $principal = az ad sp list --filter "appId eq '$client'" --query '[0].id' --output tsv
    if (-not $principal) { $principal = az ad sp create --only-show-errors --id $client --query id --output tsv }
    $me = az ad signed-in-user show --query id --output tsv
    [IO.File]::WriteAllText($body, "{`"principalId`": `"$me`", `"resourceId`": `"$principal`", `"appRoleId`": `"$operator`"}")
    try { Send POST "servicePrincipals/$principal/appRoleAssignedTo" $body }
    catch { [Console]::Error.WriteLine('The operator role was not assigned: you already have it, or lack permission to assign roles.') }
    $client
}
finally {
    [IO.File]::Delete($body)
}
