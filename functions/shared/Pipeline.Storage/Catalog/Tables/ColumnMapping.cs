using System.Globalization;
using System.Text.Json.Nodes;

namespace Pipeline.Storage;

/// <summary>Delta's column mapping, for tables whose physical column names equal their logical ones.</summary>
internal static class ColumnMapping
{
    private const string Mode = "delta.columnMapping.mode";
    private const string MaxId = "delta.columnMapping.maxColumnId";
    private const string Id = "delta.columnMapping.id";
    private const string PhysicalName = "delta.columnMapping.physicalName";

    /// <summary>The setting of a table that no longer has column mapping, but whose files may hold columns dropped under it.</summary>
    public const string DroppedFields = "pipeline.droppedFields";

    /// <summary>Whether a table's files may hold fields that its schema has lost: ids are never reused, so a drop leaves a gap.</summary>
    public static bool MayHaveDroppedFields(DeltaSnapshot table)
    {
        var settings = table.Metadata.Configuration;
        if (!IsOn(settings)) return settings.ContainsKey(DroppedFields);
        var fields = 0;
        Edit(table.Columns, (_, _) => fields++);
        return settings.GetValueOrDefault(MaxId) != fields.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Whether a table's settings enable it.</summary>
    public static bool IsOn(IReadOnlyDictionary<string, string?> settings) => settings.GetValueOrDefault(Mode) is not (null or "none");

    /// <summary>Whether a table has it only because Pipeline 1.0 enabled it.</summary>
    public static bool IsDroppable(DeltaSnapshot? table) => table is { Protocol: { MinReaderVersion: 2, MinWriterVersion: 5 } }
        && table.IsOfPipeline
        && table.Metadata.Configuration.Keys.Where(key => key.StartsWith("delta.", StringComparison.Ordinal)).Order()
            .SequenceEqual([MaxId, Mode])
        && table.Columns.All(column => DeltaSchema.Source(column) is null);

    /// <summary>Removes it from columns and settings.</summary>
    public static IReadOnlyList<DeltaColumn> Drop(IReadOnlyList<DeltaColumn> columns, Dictionary<string, string?> settings)
    {
        settings.Remove(Mode);
        settings.Remove(MaxId);
        return Edit(columns, (_, metadata) =>
        {
            metadata.Remove(Id);
            metadata.Remove(PhysicalName);
        });
    }

    /// <summary>Gives every new field, nested ones included, an id and a physical name.</summary>
    public static IReadOnlyList<DeltaColumn> AssignIds(IReadOnlyList<DeltaColumn> columns, Dictionary<string, string?> settings)
    {
        var max = int.Parse(settings.GetValueOrDefault(MaxId) ?? "0", CultureInfo.InvariantCulture);
        columns = Edit(columns, (name, metadata) =>
        {
            metadata[Id] ??= ++max;
            metadata[PhysicalName] ??= name;
        });
        settings[MaxId] = max.ToString(CultureInfo.InvariantCulture);
        return columns;
    }

    // On copies: snapshots share their columns.
    private static List<DeltaColumn> Edit(IReadOnlyList<DeltaColumn> columns, Action<string, JsonObject> edit)
    {
        var copies = columns.Select(c => c with { Type = c.Type.DeepClone(), Metadata = c.Metadata.DeepClone().AsObject() }).ToList();
        foreach (var column in copies)
        {
            edit(column.Name, column.Metadata);
            Visit(column.Type);
        }
        return copies;

        void Visit(JsonNode? type)
        {
            Nesting.EnsureStack();
            if (type is not JsonObject nested)
                return;
            foreach (var field in nested["fields"]?.AsArray() ?? [])
            {
                edit((string)field!["name"]!, (field["metadata"] ??= new JsonObject()).AsObject());
                Visit(field["type"]);
            }
            Visit(nested["elementType"]);
            Visit(nested["keyType"]);
            Visit(nested["valueType"]);
        }
    }
}
