# yaml-language-server: $schema=https://raw.githubusercontent.com/Azure/azure-dev/main/schemas/v1.0/azure.yaml.json
name: pipeline
metadata:
  template: pipeline@1.1.0
infra:
  provider: bicep
  path: infra
  module: main
services:
  pipeline:
    project: functions/Pipeline.Azure
    language: dotnet
    host: function
hooks:
  preprovision:
    posix:
      shell: sh
      run: ./infra/hooks/preprovision.sh
    windows:
      shell: pwsh
      run: ./infra/hooks/preprovision.ps1
  postdeploy:
    posix:
      shell: sh
      run: ./infra/hooks/postdeploy.sh
    windows:
      shell: pwsh
      run: ./infra/hooks/postdeploy.ps1
pipeline:
  provider: github
