metadata description = 'Virtual network with private endpoints for the app and the services that it uses.'

import { PrivateService, Tags } from 'types.bicep'

param networkName string
param privateLinkScopeName string
param endpointPrefix string
param location string
param tags Tags

@description('Address space of the network. The first 256 addresses are for the app, and the next 256 for private endpoints.')
param addressPrefix string

@description('Storage endpoint suffix of this cloud.')
param storageSuffix string

@description('Services that get a private endpoint.')
param services PrivateService[]

@description('Resource id of the Log Analytics workspace, which shares a private endpoint with Application Insights.')
param workspaceId string

@description('Resource id of the Application Insights component.')
param componentId string

var monitoringZones = [
  'privatelink.monitor.azure.com'
  'privatelink.oms.opinsights.azure.com'
  'privatelink.ods.opinsights.azure.com'
  'privatelink.agentsvc.azure-automation.net'
]

var blobZone = 'privatelink.blob.${storageSuffix}'
var zoneNames = union(flatten(map(services, service => service.zones)), monitoringZones, [blobZone])

resource network 'Microsoft.Network/virtualNetworks@2024-10-01' = {
  name: networkName
  location: location
  tags: tags
  properties: {
    addressSpace: {
      addressPrefixes: [addressPrefix]
    }
    subnets: [
      {
        name: 'app'
        properties: {
          addressPrefix: cidrSubnet(addressPrefix, 24, 0)
          delegations: [
            {
              name: 'flex-consumption'
              properties: {
                serviceName: 'Microsoft.App/environments'
              }
            }
          ]
        }
      }
      {
        name: 'endpoints'
        properties: {
          addressPrefix: cidrSubnet(addressPrefix, 24, 1)
          privateEndpointNetworkPolicies: 'Enabled'
        }
      }
    ]
  }

  resource appSubnet 'subnets' existing = {
    name: 'app'
  }

  resource endpointSubnet 'subnets' existing = {
    name: 'endpoints'
  }
}

resource zones 'Microsoft.Network/privateDnsZones@2024-06-01' = [
  for zone in zoneNames: {
    name: zone
    location: 'global'
    tags: tags
  }
]

resource links 'Microsoft.Network/privateDnsZones/virtualNetworkLinks@2024-06-01' = [
  for (zone, index) in zoneNames: {
    parent: zones[index]
    name: networkName
    location: 'global'
    tags: tags
    properties: {
      registrationEnabled: false
      virtualNetwork: {
        id: network.id
      }
    }
  }
]

resource privateLinkScope 'Microsoft.Insights/privateLinkScopes@2021-09-01' = {
  name: privateLinkScopeName
  location: 'global'
  tags: tags
  properties: {
    accessModeSettings: {
      ingestionAccessMode: 'PrivateOnly'
      queryAccessMode: 'PrivateOnly'
    }
  }
}

resource scopedWorkspace 'Microsoft.Insights/privateLinkScopes/scopedResources@2021-09-01' = {
  parent: privateLinkScope
  name: 'workspace'
  properties: {
    linkedResourceId: workspaceId
  }
}

resource scopedComponent 'Microsoft.Insights/privateLinkScopes/scopedResources@2021-09-01' = {
  parent: privateLinkScope
  name: 'component'
  properties: {
    linkedResourceId: componentId
  }
}

module endpoints 'private-endpoint.bicep' = [
  for service in services: {
    name: 'endpoint-${service.name}'
    params: {
      name: '${endpointPrefix}${service.name}'
      location: location
      tags: tags
      subnetId: network::endpointSubnet.id
      service: service
    }
    dependsOn: [
      links
    ]
  }
]

module monitoringEndpoint 'private-endpoint.bicep' = {
  name: 'endpoint-monitoring'
  params: {
    name: '${endpointPrefix}monitoring'
    location: location
    tags: tags
    subnetId: network::endpointSubnet.id
    service: {
      name: 'monitoring'
      serviceId: privateLinkScope.id
      groupId: 'azuremonitor'
      zones: concat(monitoringZones, [blobZone])
    }
  }
  dependsOn: [
    links
    scopedComponent
    scopedWorkspace
  ]
}

output appSubnetId string = network::appSubnet.id
