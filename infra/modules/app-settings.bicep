metadata description = 'Writes the app settings. Azure replaces the whole list, so those that operators have added are written again.'

import { Settings } from 'types.bicep'

param appName string

@secure()
@description('The settings that the app has now.')
#disable-next-line use-user-defined-types // A secure parameter cannot have a named type.
param current object

@description('Settings that apply unless the app already has another value.')
param defaults Settings

@description('Settings that replace the current values.')
param managed Settings

@description('Managed settings that only some configurations have. They are removed unless they are in `managed`.')
param conditionalNames string[]

resource app 'Microsoft.Web/sites@2025-03-01' existing = {
  name: appName
}

var retained = toObject(
  filter(items(current), setting => !contains(map(conditionalNames, name => toLower(name)), toLower(setting.key))),
  setting => setting.key,
  setting => setting.value
)

// An app that could not resolve this reference may have encrypted its pseudonym keys with the reference's own text. The app needs that text
// once more, to re-encrypt them with the real secret. In base64, Azure does not resolve it.
var pseudonymKey = trim(current.?PipelinePseudonymKey ?? '')
var formerReference = startsWith(pseudonymKey, '@Microsoft.KeyVault(') ? { PipelinePseudonymKeyReference: base64(pseudonymKey) } : {}

resource settings 'Microsoft.Web/sites/config@2025-03-01' = {
  parent: app
  name: 'appsettings'
  properties: union(defaults, formerReference, retained, managed)
}
