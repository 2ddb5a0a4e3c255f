metadata description = 'Shared types.'

@export()
@description('Tags applied to every resource.')
type Tags = {
  *: string
}

@export()
@description('App settings by name.')
type Settings = {
  *: string
}

@export()
@description('Always-ready instances for a scaling group: http, blob, durable or function:NAME.')
type AlwaysReady = {
  name: string
  @minValue(1)
  @maxValue(20)
  instanceCount: int
}

@export()
@description('A service behind a private endpoint: its name, target sub-resource and private DNS zones.')
type PrivateService = {
  name: string
  serviceId: string
  groupId: string
  zones: string[]
}
