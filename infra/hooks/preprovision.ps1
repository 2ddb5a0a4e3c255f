# In a new environment, has the app itself find out who calls, registers it in Microsoft Entra, and makes function keys that have no role of
# their own readers'. Tells one that was there before. Run by azd before it provisions.
$ErrorActionPreference = 'Stop'
Set-StrictMode -Version Latest

if ($env:PIPELINE_DEFAULT_ROLE -or $env:GITHUB_ACTIONS) {
    exit 0
}

if (-not $env:AZURE_FUNCTION_APP_NAME) {
    azd env set PIPELINE_DEFAULT_ROLE reader
    azd env set PIPELINE_SIGN_IN app
    if (-not $env:PIPELINE_ENTRA_CLIENT_ID) {
        try {
            $client = & (Join-Path $PSScriptRoot 'register.ps1') "pipeline-$env:AZURE_ENV_NAME"
            azd env set PIPELINE_ENTRA_CLIENT_ID $client
            Write-Output "Microsoft Entra sign-in is enabled, and you have the operator role. To give others access, assign them an app role in pipeline-$env:AZURE_ENV_NAME."
        } catch {
            Write-Output "Could not register the app in Microsoft Entra; sign-in will use keys. To add a registration, see infra/README.md#sign-in. $_"
        }
    }
    Write-Output "The function key 'default' will have the operator role."
} else {
    Write-Output "Every unlisted function key has the operator role. To limit all keys except 'default' to the reader role, run: azd env set PIPELINE_DEFAULT_ROLE reader"
}
