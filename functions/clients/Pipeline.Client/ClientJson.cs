using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Training;
using Pipeline.Uploads;

namespace Pipeline.Client;

/// <summary>How the documents of the HTTP API are read and written. Generated at compile time, so that a short program does not spend its time on
/// reflection.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, MaxDepth = 256)]
[JsonSerializable(typeof(JobAccepted))]
[JsonSerializable(typeof(JobPage))]
[JsonSerializable(typeof(JobView))]
[JsonSerializable(typeof(JobResult))]
[JsonSerializable(typeof(JobPlan))]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(ScheduleList))]
[JsonSerializable(typeof(DatasetView[]))]
[JsonSerializable(typeof(DatasetFileView[]))]
[JsonSerializable(typeof(DatasetVersionView[]))]
[JsonSerializable(typeof(PartsView))]
[JsonSerializable(typeof(UploadedFile))]
[JsonSerializable(typeof(TablePreview))]
[JsonSerializable(typeof(StreamList))]
[JsonSerializable(typeof(HubList))]
[JsonSerializable(typeof(HubSourceList))]
[JsonSerializable(typeof(StreamStateView))]
[JsonSerializable(typeof(StreamWindowsView))]
[JsonSerializable(typeof(StreamAlerts))]
[JsonSerializable(typeof(ViewChanges))]
[JsonSerializable(typeof(DeadLetters))]
[JsonSerializable(typeof(ResentEvents))]
[JsonSerializable(typeof(ModelView[]))]
[JsonSerializable(typeof(PredictionAnswer))]
[JsonSerializable(typeof(JsonObject))]
internal sealed partial class ClientJson : JsonSerializerContext;
