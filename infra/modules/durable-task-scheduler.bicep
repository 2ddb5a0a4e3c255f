metadata description = 'Durable Task Scheduler, which replaces the task hub in the host storage account.'

import { roles } from 'roles.bicep'
import { Tags } from 'types.bicep'

param name string
param location string
param tags Tags

@description('Principal id of the managed identity of the app.')
param principalId string

@description('Name of the managed identity. It is known before deployment, so role assignment names derive from it.')
param identityName string

@description('Consumption is billed per action, Dedicated per capacity unit. A dedicated scheduler with 3 units is zone-redundant.')
param sku 'Consumption' | 'Dedicated'

@description('Capacity units of a dedicated scheduler.')
@minValue(1)
@maxValue(3)
param capacity int

param taskHubName string

param publicNetworkAccess 'Enabled' | 'Disabled'

resource scheduler 'Microsoft.DurableTask/schedulers@2026-02-01' = {
  name: name
  location: location
  tags: tags
  properties: {
    sku: sku == 'Dedicated'
      ? {
          name: sku
          capacity: capacity
        }
      : {
          name: sku
        }
    // Callers prove who they are; an empty list would let no address in at all.
    ipAllowlist: publicNetworkAccess == 'Enabled' ? ['0.0.0.0/0'] : []
    publicNetworkAccess: publicNetworkAccess
  }
}

resource taskHub 'Microsoft.DurableTask/schedulers/taskHubs@2026-02-01' = {
  parent: scheduler
  name: taskHubName
}

resource assignment 'Microsoft.Authorization/roleAssignments@2022-04-01' = {
  scope: taskHub
  name: guid(taskHub.id, identityName, roles.durableTaskDataContributor)
  properties: {
    principalId: principalId
    principalType: 'ServicePrincipal'
    roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.durableTaskDataContributor)
  }
}

output id string = scheduler.id
output endpoint string = scheduler.properties.endpoint
