metadata description = 'Event Grid filters that drop the notifications for what the app itself writes into datasets.'

// Parts of the paths of: a table's log, the window lists and data files of streams, compacted files, and parts of large uploads.
var ownFiles = ['/_delta_log/', '/_windows/', '.stream~', '/compacted~', '/_parts/']

@export()
@description('An event must pass all of these filters.')
var ownFileFilters = map(ownFiles, part => {
  operatorType: 'StringNotContains'
  key: 'subject'
  values: [part]
})
