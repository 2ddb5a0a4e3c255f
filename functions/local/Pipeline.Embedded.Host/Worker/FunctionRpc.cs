using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Pipeline.Embedded.Worker;

/// <summary>
/// The official protocol between a host and its worker. The types of its messages are internal to the official package, but their
/// descriptors say how to read and write each as JSON, whatever version of the package is there.
/// </summary>
internal static class FunctionRpc
{
    private const string Descriptors = "Microsoft.Azure.Functions.Worker.Grpc.Messages.FunctionRpcReflection, Microsoft.Azure.Functions.Worker.Grpc";

    private static readonly JsonFormatter s_formatter = new(JsonFormatter.Settings.Default);
    private static readonly JsonParser s_parser = new(JsonParser.Settings.Default);

    /// <summary>The protocol's one call: messages in both directions, for as long as the worker lives.</summary>
    public static Method<JsonObject, JsonObject> EventStream { get; } = Create();

    private static Method<JsonObject, JsonObject> Create()
    {
        var file = (FileDescriptor)Type.GetType(Descriptors, throwOnError: true)!.GetProperty("Descriptor")!.GetValue(null)!;
        var method = file.Services.Single().Methods.Single(method => method.Name == nameof(EventStream));
        return new(MethodType.DuplexStreaming, method.Service.FullName, method.Name, Marshaller(method.InputType), Marshaller(method.OutputType));
    }

    private static Marshaller<JsonObject> Marshaller(MessageDescriptor type) => Marshallers.Create(
        (json, context) =>
        {
            var message = s_parser.Parse(json.ToJsonString(), type);
            context.SetPayloadLength(message.CalculateSize());
            message.WriteTo(context.GetBufferWriter());
            context.Complete();
        },
        context => (JsonObject)JsonNode.Parse(s_formatter.Format(type.Parser.ParseFrom(context.PayloadAsReadOnlySequence())))!);
}
