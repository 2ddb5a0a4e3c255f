using DuckDB.NET.Data;
using Pipeline.Streams.Kafka;
using Pipeline.Training;

namespace Pipeline.Api;

/// <summary>Uses a native library once, to see that it is there and works.</summary>
/// <param name="Name">The library's name.</param>
/// <param name="Use">Does something small with it and describes it, or throws.</param>
/// <param name="Needed">What does not work without it.</param>
/// <param name="IsOptional">Whether the app is sound without it.</param>
internal sealed record NativeLibraryCheck(string Name, Func<string> Use, string Needed, bool IsOptional = false)
{
    /// <summary>The libraries that functions use, in any host.</summary>
    public static IReadOnlyList<NativeLibraryCheck> OfApp { get; } =
    [
        new("DuckDB", UseDuckDb, "jobs and streams with SQL"),
        new("SkiaSharp", NativeSelfTests.Skia, "training and simulation images"),
        new("PyTorch", NativeSelfTests.PyTorch, "neural networks", IsOptional: !TorchLibrary.IsSupported || TrainingSwitch.IsOff),
        new("LightGBM", NativeSelfTests.LightGbm, "training trees", IsOptional: true),
        new("ONNX Runtime", NativeSelfTests.OnnxRuntime, "imported models", IsOptional: TrainingSwitch.IsOff),
        new("librdkafka", KafkaClients.LibraryVersion, "Kafka sources and sinks"),
    ];

    /// <summary>Runs the check.</summary>
    public LibraryStatus Run()
    {
        try
        {
            return new LibraryStatus(Name, Works: true, IsOptional, Use());
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var reason = (e is TypeInitializationException { InnerException: { } inner } ? inner : e).Message.ReplaceLineEndings(" ");
            return new LibraryStatus(Name, Works: false, IsOptional, $"{Needed} will not work: {reason}");
        }
    }

    private static string UseDuckDb()
    {
        using var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "select version()";
        return (string)command.ExecuteScalar()!;
    }
}
