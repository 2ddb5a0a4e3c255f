metadata description = 'Azure Managed Redis, which carries the messages of simulations and trainings between instances.'

// The postprovision hook deploys this. A region may lack capacity for a cache, and the app works without one.

param name string
param location string = resourceGroup().location
param environmentName string

@description('Name of the managed identity of the app.')
param identityName string

@description('Size of the cache, such as Balanced_B0.')
param sku string

@description('The virtual network from which alone the cache is reached. Empty means a public address.')
param networkName string

@description('Name of the private endpoint in that network.')
param endpointName string

var tags = { 'azd-env-name': environmentName }

resource identity 'Microsoft.ManagedIdentity/userAssignedIdentities@2024-11-30' existing = {
  name: identityName
}

resource cache 'Microsoft.Cache/redisEnterprise@2025-07-01' = {
  name: name
  location: location
  tags: tags
  sku: {
    name: sku
  }
  properties: {
    // Lost messages cost a job one rollback, which is cheaper than a replica.
    highAvailability: 'Disabled'
    minimumTlsVersion: '1.2'
    publicNetworkAccess: empty(networkName) ? 'Enabled' : 'Disabled'
  }
}

resource database 'Microsoft.Cache/redisEnterprise/databases@2025-07-01' = {
  parent: cache
  name: 'default'
  properties: {
    accessKeysAuthentication: 'Disabled'
    clientProtocol: 'Encrypted'
    clusteringPolicy: 'EnterpriseCluster'
    evictionPolicy: 'NoEviction'
    port: 10000
  }
}

resource access 'Microsoft.Cache/redisEnterprise/databases/accessPolicyAssignments@2025-07-01' = {
  parent: database
  name: 'pipeline'
  properties: {
    accessPolicyName: 'default'
    user: {
      objectId: identity.properties.principalId
    }
  }
}

module endpoint 'added-endpoint.bicep' = if (!empty(networkName)) {
  name: 'redis-endpoint'
  params: {
    name: endpointName
    networkName: networkName
    location: location
    tags: tags
    serviceName: 'redis'
    serviceId: cache.id
    groupId: 'redisEnterprise'
    zoneName: 'privatelink.redis.azure.net'
  }
  dependsOn: [
    access // A cache accepts one change at a time.
  ]
}
