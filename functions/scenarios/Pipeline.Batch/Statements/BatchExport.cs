using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The file that a <c>COPY TO</c> writes its query's rows to.</summary>
/// <param name="File">The file, behind a connection.</param>
/// <param name="Format">Its format.</param>
internal sealed record BatchExport(ConnectedName File, ResultFormat Format)
{
    /// <summary>Null if the statement has none but the format.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ExportOptions? Options { get; init; }

    /// <summary>Turns the spec of a COPY into that of its query with an export.</summary>
    /// <exception cref="SqlException">The statement is invalid.</exception>
    public static BatchSpec Apply(BatchSpec spec, CopyStatement copy, IReadOnlyList<KeyValuePair<string, JsonElement>> parameters)
    {
        var target = copy.Parameter is not { } name ? copy.Target
            : parameters.FirstOrDefault(p => SqlNames.Same(p.Key, name)).Value is { ValueKind: JsonValueKind.String } value
                ? value.GetString()! : throw SqlParameters.WithoutValue(name);
        var file = ConnectedName.Parse(target) is { Table: not ['/', ..] } connected ? connected
            : throw Invalid("COPY writes only through a connection, as in TO 'lake:exports/sales.csv'. For a local file, use --save.");
        var format = (copy.Options.Format ?? Path.GetExtension(target).TrimStart('.').ToLowerInvariant()) switch
        {
            "csv" => ResultFormat.Csv,
            "tsv" => ResultFormat.Tsv,
            "parquet" => ResultFormat.Parquet,
            "xlsx" => ResultFormat.Xlsx,
            _ => throw Invalid("COPY writes one Excel, CSV, TSV or Parquet file. End its name with .xlsx, .csv, .tsv or .parquet."),
        };
        var options = copy.Options with { Format = null };
        if (format != ResultFormat.Xlsx && (options.Sheet is not null || options.Columns().Any()))
            throw Invalid("Only a workbook has sheets, widths and number formats. End its name with .xlsx.");
        var isText = format is ResultFormat.Csv or ResultFormat.Tsv;
        if (!isText && options.EscapesFormulas is not null) throw Invalid("Only CSV and TSV need ESCAPE_FORMULAS. Remove it.");
        if (!isText && options.OmitsHeader) throw Invalid("Only CSV and TSV can be without a header. Remove HEADER.");
        var export = new BatchExport(file, format) { Options = options == ExportOptions.None ? null : options };
        return spec.Output is not null || spec.Sink is not null ? throw Invalid("COPY writes a file. Remove 'output' and 'sink'.")
            : spec with { Query = copy.Query, Parameters = copy.OfQuery(spec.Parameters), Export = export };
    }

    /// <summary>How messages and plans call it.</summary>
    public override string ToString() => WrittenExport.DestinationOf(File);

    private static SqlException Invalid(string message) => new(SqlErrorKind.Forbidden, message);
}
