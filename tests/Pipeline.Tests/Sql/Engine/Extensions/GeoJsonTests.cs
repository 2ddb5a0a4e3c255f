using Pipeline.Sql;

namespace Pipeline.Tests.Sql.Extensions;

public sealed class GeoJsonTests
{
    [Theory]
    [InlineData("Point", "[13.405, 1e-7, 34]", "POINT(13.405 1E-07)")]
    [InlineData("Point", "[]", "POINT EMPTY")]
    [InlineData("MultiPoint", "[[1,2], [3,4]]", "MULTIPOINT((1 2), (3 4))")]
    [InlineData("MultiLineString", "[[[1,2], [3,4]]]", "MULTILINESTRING((1 2, 3 4))")]
    [InlineData("Polygon", "[[[0,0], [9,0], [0,9], [-0.0,0]], [[1,1], [2,1], [1,2], [1,1]]]",
        "POLYGON((0 0, 9 0, 0 9, 0 0), (1 1, 2 1, 1 2, 1 1))")]
    [InlineData("MultiPolygon", "[[[[0,0], [1,0], [0,1], [0,0]]], [[[5,5], [6,5], [5,6], [5,5]]]]",
        "MULTIPOLYGON(((0 0, 1 0, 0 1, 0 0)), ((5 5, 6 5, 5 6, 5 5)))")]
    public void Geometry_AloneOrWithinAnother_BecomesWkt(string type, string coordinates, string wkt)
    {
        var geometry = $$"""{"coordinates": {{coordinates}}, "type": "{{type}}"}""";

        Assert.Equal(wkt, GeoJson.ToWkt(geometry));
        Assert.Equal(wkt, GeoJson.ToWkt($$"""{"type": "Feature", "geometry": {{geometry}}, "properties": null}"""));
        Assert.Equal($"GEOMETRYCOLLECTION({wkt})", GeoJson.ToWkt($$"""{"type": "GeometryCollection", "geometries": [{{geometry}}]}"""));
    }

    [Theory]
    [InlineData("POINT(1 2)", "not valid JSON")]
    [InlineData("[1, 2]", "the member 'type'")]
    [InlineData("""{"type": "Polygon"}""", "the member 'coordinates'")]
    [InlineData("""{"type": "Circle"}""", "'Circle' is not a type")]
    [InlineData("""{"type": "FeatureCollection", "features": []}""", "each of its features")]
    [InlineData("""{"type": "Point", "coordinates": [1]}""", "two numbers")]
    [InlineData("""{"type": "Point", "coordinates": [1, 1e999]}""", "finite number")]
    [InlineData("""{"type": "LineString", "coordinates": [[1, 2]]}""", "two positions")]
    [InlineData("""{"type": "Polygon", "coordinates": [[[0,0], [1,0], [1,1], [0,1]]]}""", "end at its first")]
    [InlineData("""{"type": "MultiPolygon", "coordinates": [[[0,0], [1,0], [0,1], [0,0]]]}""", "at least four positions")]
    public void Text_ThatIsNoGeometry_IsRejected(string text, string words) =>
        Assert.Contains(words, Assert.Throws<FormatException>(() => GeoJson.ToWkt(text)).Message, StringComparison.Ordinal);
}
