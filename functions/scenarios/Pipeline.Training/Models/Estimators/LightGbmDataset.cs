using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>Rows in LightGBM's memory, where a number takes about a byte: that of its bin.</summary>
internal sealed partial class LightGbmDataset : IDisposable
{
    private const int Float32 = 0;
    private const int Float64 = 1;
    private const int Int32 = 2;

    private int _pushed;

    private LightGbmDataset(nint handle) => Handle = handle;

    public nint Handle { get; private set; }

    /// <summary>One with all its rows. Without a reference, they decide the bins.</summary>
    public static LightGbmDataset Of(LabelledRows rows, string parameters, LightGbmDataset? reference = null)
    {
        LightGbmLibrary.EnsureLoaded();
        var inputs = rows.Inputs;
        Booster.Check(LGBM_DatasetCreateFromCSR(
            inputs.RowStarts, Int32, inputs.Columns, inputs.Values, Float64, inputs.RowStarts.Length, inputs.Values.Length, rows.Width,
            parameters, reference?.Handle ?? 0, out var handle));
        var dataset = new LightGbmDataset(handle);
        dataset.SetField("label", rows.Targets);
        return dataset;
    }

    /// <summary>One with the same bins, to which a number of rows are then pushed.</summary>
    public LightGbmDataset CreateEmpty(int rows)
    {
        Booster.Check(LGBM_DatasetCreateByReference(Handle, rows, out var handle));
        // The number of threads is global, so another job may raise it between two pushes.
        Booster.Check(LGBM_DatasetInitStreaming(handle, 0, 0, 0, classes: 1, callers: 1, maxThreads: Environment.ProcessorCount));
        return new LightGbmDataset(handle);
    }

    public void Push(LabelledRows rows)
    {
        var inputs = rows.Inputs;
        Booster.Check(LGBM_DatasetPushRowsByCSR(
            Handle, inputs.RowStarts, Int32, inputs.Columns, inputs.Values, Float64, inputs.RowStarts.Length, inputs.Values.Length,
            rows.Width, _pushed));
        _pushed += rows.Targets.Length;
    }

    /// <summary>Follows the last push.</summary>
    public void Finish(float[] targets)
    {
        Booster.Check(LGBM_DatasetMarkFinished(Handle));
        SetField("label", targets);
    }

    public void SetField(string field, float[] values) =>
        Booster.Check(LGBM_DatasetSetField(Handle, field, values, values.Length, Float32));

    public void Dispose()
    {
        _ = LGBM_DatasetFree(Handle);
        Handle = 0;
    }

    [LibraryImport(LightGbmLibrary.Name, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LGBM_DatasetCreateFromCSR(
        ReadOnlySpan<int> rowStarts, int rowStartType, ReadOnlySpan<int> columns, ReadOnlySpan<double> values, int valueType,
        long rowStartCount, long valueCount, long columnCount, string parameters, nint reference, out nint dataset);

    [LibraryImport(LightGbmLibrary.Name, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LGBM_DatasetSetField(nint dataset, string field, ReadOnlySpan<float> values, int count, int type);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_DatasetFree(nint dataset);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_DatasetCreateByReference(nint reference, long rows, out nint dataset);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_DatasetInitStreaming(
        nint dataset, int hasWeights, int hasScores, int hasQueries, int classes, int callers, int maxThreads);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_DatasetPushRowsByCSR(
        nint dataset, ReadOnlySpan<int> rowStarts, int rowStartType, ReadOnlySpan<int> columns, ReadOnlySpan<double> values, int valueType,
        long rowStartCount, long valueCount, long columnCount, long firstRow);

    [LibraryImport(LightGbmLibrary.Name)]
    private static partial int LGBM_DatasetMarkFinished(nint dataset);
}
