using DuckDB.NET.Data;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Embedded.Native;
using Pipeline.Training;
using SkiaSharp;

namespace Pipeline.Embedded.Cli.Doctor;

/// <summary>A library that is not .NET, used once to see that it is there and of the right kind.</summary>
/// <param name="Name">What it is called.</param>
/// <param name="Use">Does something small with it and says what it is; throws where it cannot.</param>
/// <param name="Needed">What does not work without it.</param>
/// <param name="Level">How bad that is.</param>
internal sealed record NativeLibraryCheck(string Name, Func<string> Use, string Needed, FindingLevel Level)
{
    /// <summary>All that the app has.</summary>
    public static IReadOnlyList<NativeLibraryCheck> All { get; } =
    [
        new("SQLite", UseSqlite, "the task hub, and therefore everything", FindingLevel.Fault),
        new("DuckDB", UseDuckDb, "jobs and streams with SQL", FindingLevel.Fault),
        new("SkiaSharp", UseSkia, "training and simulation images", FindingLevel.Fault),
        // The app says the same when a training is submitted, and does all else.
        new("PyTorch", UseTorch, "training and models", FindingLevel.Warning),
    ];

    private static string UseSqlite()
    {
        using var connection = new SqliteConnection("Data Source=:memory:");
        connection.Open();
        return connection.ServerVersion;
    }

    private static string UseDuckDb()
    {
        using var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "select version()";
        return (string)command.ExecuteScalar()!;
    }

    private static string UseTorch()
    {
        TorchLibrary.Source ??= NativePackage.Of(NativeRelease.Torch, NullLogger.Instance);
        return TorchLibrary.Examine();
    }

    private static string UseSkia()
    {
        using var canvas = new PictureCanvas(48, 24);
        canvas.Text("Wg", 4, 18);
        using var picture = SKBitmap.Decode(canvas.ToPng());
        return picture.Pixels.Any(pixel => pixel.Red < 128)
            ? $"{typeof(SKBitmap).Assembly.GetName().Version?.ToString(3)}, draws text with the built-in font"
            : throw new InvalidOperationException("cannot read the built-in font, so images have no text");
    }
}
