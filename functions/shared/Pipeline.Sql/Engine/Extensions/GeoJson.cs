using System.Globalization;
using System.Text.Json;

namespace Pipeline.Sql;

/// <summary>Converts a geometry or a feature of GeoJSON (RFC 7946) to WKT.</summary>
internal static class GeoJson
{
    /// <summary>The geometry in the plane; null for a feature without one.</summary>
    /// <exception cref="FormatException">The text is anything else.</exception>
    public static string? ToWkt(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            if (TypeOf(json.RootElement) != "Feature") return Geometry(json.RootElement);
            var geometry = Member(json.RootElement, "geometry");
            return geometry.ValueKind == JsonValueKind.Null ? null : Geometry(geometry);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new FormatException($"The text is not valid JSON. If it is a struct, pass to_json(…) of it. {e.Message}", e);
        }
    }

    private static string Geometry(JsonElement geometry)
    {
        Nesting.EnsureStack();
        var type = TypeOf(geometry);
        var content = type switch
        {
            "Point" => Point(Coordinates()),
            "MultiPoint" => ListOf(Coordinates(), Point),
            "LineString" => Line(Coordinates()),
            "MultiLineString" => ListOf(Coordinates(), Line),
            "Polygon" => Polygon(Coordinates()),
            "MultiPolygon" => ListOf(Coordinates(), Polygon),
            "GeometryCollection" => ListOf(Member(geometry, "geometries"), Geometry),
            "FeatureCollection" => throw new FormatException(
                "A FeatureCollection has many geometries. Pass each of its features, as in unnest(json_extract(text, '$.features[*]'))."),
            _ => throw new FormatException($"'{type}' is not a type of geometry, such as Point, Polygon or MultiPolygon."),
        };
        return type.ToUpperInvariant() + (content[0] == '(' ? "" : " ") + content;

        JsonElement Coordinates() => Member(geometry, "coordinates");
    }

    private static string TypeOf(JsonElement value) => Member(value, "type").ToString();

    private static JsonElement Member(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var member)
            ? member : throw new FormatException($"Expected an object of GeoJSON with the member '{name}'.");

    private static string Point(JsonElement position) => Items(position).Count == 0 ? "EMPTY" : $"({Position(position)})";

    private static string Line(JsonElement positions) => Items(positions).Count == 1
        ? throw new FormatException("A line needs at least two positions.") : ListOf(positions, Position);

    private static string Polygon(JsonElement rings) => ListOf(rings, Ring);

    private static string Ring(JsonElement positions) =>
        Items(positions) is [var first, _, _, .., var last] && Position(first) == Position(last) ? ListOf(positions, Position)
            : throw new FormatException("A ring of a polygon needs at least four positions, and must end at its first one.");

    private static string Position(JsonElement position) => Items(position).ConvertAll(Number) is [var x, var y, ..]
        ? string.Create(CultureInfo.InvariantCulture, $"{x:R} {y:R}") : throw new FormatException("A position needs two numbers.");

    // Adding zero makes -0 equal to 0 as text.
    private static double Number(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetDouble(out var number) && double.IsFinite(number) ? number + 0.0
            : throw new FormatException("A coordinate must be a finite number. Check how deeply the arrays of its type are nested.");

    private static string ListOf(JsonElement array, Func<JsonElement, string> item) =>
        Items(array) is [_, ..] items ? $"({string.Join(", ", items.Select(item))})" : "EMPTY";

    private static List<JsonElement> Items(JsonElement array) => array.ValueKind == JsonValueKind.Array ? [.. array.EnumerateArray()]
        : throw new FormatException("Expected an array. Check how deeply the arrays of the geometry's type are nested.");
}
