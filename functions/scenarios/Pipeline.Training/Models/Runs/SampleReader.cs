using System.Data.Common;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Pipeline.Training;

/// <summary>Turns the rows of a <see cref="SampleSource"/>'s query into samples, and refuses what cannot be learnt from, by its row.</summary>
internal sealed class SampleReader(DataSpec data, bool withLabel)
{
    private readonly Dictionary<string, int> _classes = data.Label.IsText
        ? data.Label.Classes.Select((name, i) => (name, i)).ToDictionary(c => c.name, c => c.i, StringComparer.Ordinal)
        : [];

    /// <summary>Takes the texts of all numbers that stand for one; null where nobody asks.</summary>
    public Dictionary<double, string>? Names { get; init; }

    /// <summary>What <see cref="Read"/> has left out; null for nothing.</summary>
    public SkippedImages? Skipped { get; private set; }

    /// <summary>What is wrong with the image of the row that <see cref="ReadUsable"/> has read last; null if nothing is.</summary>
    public string? LastImageFault { get; private set; }

    /// <summary>Empty samples of the right width.</summary>
    public static Samples Empty(DataSpec data) => new(data.Image?.Bytes ?? data.Features.Count, data.Image is not null);

    /// <summary>Reads all rows.</summary>
    /// <param name="reader">The rows.</param>
    /// <param name="where">Names a row, by its number among those read, for messages.</param>
    /// <param name="keys">Takes what rows are shared out by, where the query gives it; null where it does not.</param>
    /// <exception cref="TrainingException">A value is missing, not a number, or out of range.</exception>
    public Samples Read(DbDataReader reader, Func<int, string> where, List<string>? keys) =>
        ReadChunks(reader, where, keys, int.MaxValue).First();

    /// <summary>The same in chunks of a maximum size. Each overwrites the one before, and its keys.</summary>
    public IEnumerable<Samples> ReadChunks(DbDataReader reader, Func<int, string> where, List<string>? keys, int size)
    {
        var samples = Empty(data);
        samples.Strings = Names;
        for (var row = 0; reader.Read(); row++)
        {
            if (samples.Count == size)
            {
                yield return samples;
                samples.Reset(size);
                keys?.Clear();
            }
            if (data.Image is { } image && AddImage(samples, reader, image) is { } fault)
            {
                Reject(reader, image, where(row), fault);
                continue;
            }
            var column = Add(samples, reader, row, where);
            keys?.Add(reader.IsDBNull(column) ? "" : reader.GetString(column));
            if (data.Image is not null && withLabel)
                samples.Files.Add(FileOf(reader));
        }
        yield return samples;
    }

    /// <summary>Reads the next rows, of which those that can be used become samples.</summary>
    /// <param name="reader">The rows.</param>
    /// <param name="samples">Takes what can be used.</param>
    /// <param name="used">Takes, for each row, whether it was.</param>
    /// <param name="most">How many rows are read.</param>
    /// <param name="onRejected">Is called while the reader is at a row that cannot be used.</param>
    public void ReadUsable(DbDataReader reader, Samples samples, List<bool> used, int most, Action? onRejected = null)
    {
        samples.Strings = Names;
        while (used.Count < most && reader.Read())
        {
            used.Add(data.Image is null ? TryAddNumbers(samples, reader) : TryAddImage(samples, reader));
            if (!used[^1])
                onRejected?.Invoke();
        }
    }

    // Without exceptions, which would cost more than all else where a feature is often missing.
    private bool TryAddNumbers(Samples samples, DbDataReader reader)
    {
        var before = samples.Numbers.Count;
        for (var column = 0; column < data.Features.Count; column++)
        {
            var value = data.Features[column].Categories is not null ? Text(reader, column) : reader.IsDBNull(column) ? double.NaN : reader.GetDouble(column);
            if (!IsFilled(data.Features[column], value) && (!float.IsFinite((float)value) || !Fits(data.Features[column], value)))
            {
                CollectionsMarshal.SetCount(samples.Numbers, before);
                return false;
            }
            samples.Numbers.Add(value);
        }
        samples.Labels.Add(0);
        return true;
    }

    private bool TryAddImage(Samples samples, DbDataReader reader)
    {
        var before = samples.Pixels.Count;
        try
        {
            LastImageFault = AddImage(samples, reader, data.Image!);
            if (LastImageFault is not null)
                return false;
            Add(samples, reader, 0, _ => "");
            return true;
        }
        catch (TrainingException)
        {
            CollectionsMarshal.SetCount(samples.Pixels, before);
            return false;
        }
    }

    // Adds all but the image, and gives the column behind those of the sample.
    private int Add(Samples samples, DbDataReader reader, int row, Func<int, string> where)
    {
        var column = data.Image is null ? 0 : 1;
        foreach (var feature in data.Features)
            samples.Numbers.Add(Feature(reader, column++, feature, row, where));
        samples.Labels.Add(withLabel ? Label(reader, column++, row, where) : 0);
        return column;
    }

    private double Feature(DbDataReader reader, int column, FeatureSpec feature, int row, Func<int, string> where)
    {
        if (feature.Categories is not null)
            return Text(reader, column);
        var value = reader.IsDBNull(column) ? double.NaN : reader.GetDouble(column);
        if (IsFilled(feature, value))
            return double.NaN;
        if (double.IsNaN(value) && reader.IsDBNull(column))
            throw Wrong(row, where, $"feature '{feature.Column}' is missing (null)");
        if (!float.IsFinite((float)value))
            throw Wrong(row, where, $"feature '{feature.Column}' is {value.ToString(CultureInfo.InvariantCulture)}");
        if (!Fits(feature, value))
            throw Wrong(row, where, $"feature '{feature.Column}' is {value.ToString(CultureInfo.InvariantCulture)}, but 'oneHot' allows integers from 0 to {feature.OneHot - 1}");
        return value;
    }

    private double Text(DbDataReader reader, int column)
    {
        if (reader.IsDBNull(column))
            return Category.Missing;
        var text = reader.GetString(column);
        var number = Category.NumberOf(text);
        Names?.TryAdd(number, text);
        return number;
    }

    // Samples keep NaN, as the mean is not known until all have been read.
    private static bool IsFilled(FeatureSpec feature, double value) => feature.Fill is not null && double.IsNaN(value);

    private static bool Fits(FeatureSpec feature, double value) => feature.OneHot is not { } width || (value >= 0 && value < width && value == Math.Floor(value));

    private double Label(DbDataReader reader, int column, int row, Func<int, string> where)
    {
        var label = data.Label;
        if (reader.IsDBNull(column))
            throw Wrong(row, where, $"the label '{label.Column}' is missing (null)");
        if (label is { IsText: true, Inferred: not null })
            return Text(reader, column);
        if (label.IsText)
        {
            var name = reader.GetString(column);
            return _classes.TryGetValue(name, out var index)
                ? index
                : throw new TrainingException($"{where(row)}: the label is '{name}', which is not one of the "
                    + $"classes.{NearestName.Hint(name, label.Classes)}",
                    "Add it to data.label.names, or filter out such rows with data.where.");
        }
        var value = reader.GetDouble(column);
        if (!float.IsFinite((float)value))
            throw Wrong(row, where, $"the label '{label.Column}' is {value.ToString(CultureInfo.InvariantCulture)}");
        if (label is { Inferred: null, Classes.Count: > 0 } && (value < 0 || value >= label.Classes.Count || value != Math.Floor(value)))
        {
            throw new TrainingException(
                $"{where(row)}: the label is {value.ToString(CultureInfo.InvariantCulture)}, "
                    + $"but the {label.Classes.Count} classes are numbered 0 to {label.Classes.Count - 1}.",
                "Fix data.label.classes, or filter out such rows with data.where.");
        }
        return value;
    }

    // Returns what is wrong with it, or null if it was added.
    private static string? AddImage(Samples samples, DbDataReader reader, ImageSpec image)
    {
        if (reader.IsDBNull(0))
            return "is missing (null).";
        using var stream = reader.GetStream(0);
        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        try
        {
            ImageCodec.AddTo(samples.Pixels, bytes, image);
            return null;
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }

    private void Reject(DbDataReader reader, ImageSpec image, string row, string fault)
    {
        var name = FileOf(reader) ?? image.Column;
        if (!withLabel || !image.SkipsCorrupt)
        {
            throw new TrainingException($"{row}: the image '{name}' {fault}",
                "Fix the file or data.image, filter out such rows with data.where, or set data.image.skipCorrupt.");
        }
        // The model keeps this warning, and its readers may not see the table's values, so it has no file name.
        Skipped = SkippedImages.Add(Skipped, new SkippedImages(1, $"{row} {fault}") { Labels = ClassOf(reader) is { } own ? [own] : null });
    }

    private static string? FileOf(DbDataReader reader)
    {
        var last = reader.FieldCount - 1;
        return reader.GetName(last) == SampleSource.FileColumn && !reader.IsDBNull(last) ? reader.GetString(last) : null;
    }

    // The name of the current row's class; null if the label cannot be one.
    private string? ClassOf(DbDataReader reader)
    {
        var column = 1 + data.Features.Count;
        if (reader.IsDBNull(column)) return null;
        if (data.Label.IsText) return reader.GetString(column);
        var value = reader.GetDouble(column);
        if (!InferredLabels.IsInteger(value)) return null;
        return data.Label.Inferred is null ? data.Label.Classes.ElementAtOrDefault((int)value) : DataIndex.Name((int)value);
    }

    private static TrainingException Wrong(int row, Func<int, string> where, string what) =>
        new($"{where(row)}: {what}.", "Fix the data, or filter out such rows with data.where.");
}
