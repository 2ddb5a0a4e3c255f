using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Simulation.Programs;

/// <summary>A parameter that names a field: a NetCDF or <c>.npy</c> file, or a dataset.</summary>
internal sealed class FieldParameter(SpecTable table, string name, string about)
{
    private static readonly SpecTable s_table = new();
    private static readonly SpecField<string?> s_file = s_table.Text("file", "A NetCDF or .npy file in the datasets container.");
    private static readonly SpecField<string?> s_dataset = s_table.Text("dataset", "A dataset with one row per cell, instead of a file.");
    private static readonly SpecField<string?> s_variable = s_table.Text("variable", "The variable or column, if there are several.");
    private static readonly SpecField<int?> s_index = s_table.Integer("index", 0, int.MaxValue, "The time index in a NetCDF variable.");
    private static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> s_indices =
        s_table.Values("indices", "Indices along dimensions of a NetCDF variable, by their names. Two dimensions remain.");
    private static readonly SpecField<string?> s_units = s_table.Text("units", "The units of the values; the file's by default.");

    private readonly SpecField<SpecReader?> _field = table.Section(name, s_table, about, shorthand: "file");

    public string Name => name;

    /// <summary>Reads the field; null if the parameter is absent or a fault was reported.</summary>
    public async Task<FieldData?> ReadAsync(SpecReader parameters, ProgramInputs inputs, CancellationToken ct)
    {
        if (parameters.Read(_field) is not { } reader)
            return null;
        var (file, dataset, variable) = (reader.Read(s_file), reader.Read(s_dataset), reader.Read(s_variable));
        var (index, indices, units) = (reader.Read(s_index), reader.Read(s_indices), reader.Read(s_units));
        reader.End();
        if (indices.Any(i => i.Value.ValueKind != JsonValueKind.Number || !i.Value.TryGetInt32(out var number) || number < 0))
        {
            reader.Fault("indices", "Each index must be a whole number, from 0.");
            return null;
        }
        var selection = new FieldSelection(variable, index, indices.ToDictionary(i => i.Key, i => i.Value.GetInt32()));
        if ((file is null) == (dataset is null))
        {
            parameters.Fault(name, "Set either 'file' or 'dataset'.");
            return null;
        }
        try
        {
            var field = file is null
                ? await DatasetField.ReadAsync(inputs, dataset!, variable, ct)
                : await FileField.ReadAsync(inputs, file, selection, ct);
            return field.Normalize() with { Units = units ?? field.Units, ReplacedUnits = units is null ? null : field.Units };
        }
        catch (Exception e) when (e is FormatException or InvalidDataException)
        {
            parameters.Fault(name, $"{file ?? dataset}: {e.Message}");
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            parameters.Fault(name, e.Message);
        }
        return null;
    }
}
