# yaml-language-server: $schema=https://raw.githubusercontent.com/Azure/azure-dev/main/schemas/v1.0/azure.yaml.json
name: my-app
metadata:
  template: pipeline-app@PIPELINE_VERSION
# From this version on, azd passes its environment to the build, which needs PIPELINE_DURABLE_BACKEND.
requiredVersions:
  azd: ">= 1.23.7"
infra:
  provider: bicep
  path: infra
  module: main
services:
  pipeline:
    project: src/MyApp.Azure
    language: dotnet
    host: function
# azd shows the output of a hook that is not interactive only while it runs, so its warnings would be lost.
hooks:
  postprovision:
    posix:
      shell: sh
      run: ./infra/hooks/postprovision.sh
      interactive: true
    windows:
      shell: pwsh
      run: ./infra/hooks/postprovision.ps1
      interactive: true
  postdeploy:
    posix:
      shell: sh
      run: ./infra/hooks/postdeploy.sh
      interactive: true
    windows:
      shell: pwsh
      run: ./infra/hooks/postdeploy.ps1
      interactive: true
pipeline:
  provider: github
  # azd copies the variables of infra/main.parameters.json to the repository by itself. Only the build reads this one.
  variables: [PIPELINE_TRAINING]
