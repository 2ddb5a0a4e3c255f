using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>A preview of how a file would be imported (<c>POST /api/preview</c>).</summary>
/// <param name="File">The detected properties of the file.</param>
/// <param name="Columns">The columns with their SQL types.</param>
/// <param name="Rows">The first rows, each an array of JSON values.</param>
/// <param name="RowCount">The total number of rows; null if only the beginning of the file was sent.</param>
public sealed record TablePreview(TableFacts File, IReadOnlyList<ResultColumn> Columns, IReadOnlyList<JsonElement> Rows, long? RowCount);
