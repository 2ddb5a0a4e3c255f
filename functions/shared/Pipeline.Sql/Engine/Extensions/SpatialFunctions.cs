using System.Collections.Frozen;
using System.Globalization;
using NetTopologySuite.Geometries;
using NetTopologySuite.Geometries.Prepared;
using NetTopologySuite.IO;

namespace Pipeline.Sql;

/// <summary>PostGIS's functions for points, polygons and distances. A geometry is a string in WKT.</summary>
internal static class SpatialFunctions
{
    // The mean radius of WGS 84.
    private const double EarthRadius = 6_371_008.771415059;
    private const int MaxCachedCharacters = 1 << 20;

    // The reader recurses into nested collections.
    private const int MaxDepth = 32;

    private static readonly FrozenDictionary<string, Lazy<UserFunction>> s_all = new Dictionary<string, Delegate>
    {
        ["st_point"] = PointText,
        ["st_makepoint"] = PointText,
        ["st_geomfromtext"] = Validated,
        ["st_geomfromgeojson"] = FromGeoJson,
        ["st_x"] = (string point) => AsPoint(point).Coordinate?.X,
        ["st_y"] = (string point) => AsPoint(point).Coordinate?.Y,
        ["st_contains"] = (string outer, string inner) => Parse(outer).Contains(Parse(inner).Geometry),
        ["st_within"] = (string inner, string outer) => Parse(outer).Contains(Parse(inner).Geometry),
        ["st_covers"] = (string outer, string inner) => Parse(outer).Covers(Parse(inner).Geometry),
        ["st_intersects"] = (string one, string other) => Parse(one).Intersects(Parse(other).Geometry),
        ["st_distance"] = Distance,
        ["st_dwithin"] = (string one, string other, double distance) => Distance(one, other) <= distance,
        ["st_distancesphere"] = DistanceOnSphere,
    }.ToFrozenDictionary(
        one => one.Key, one => new Lazy<UserFunction>(() => new(one.Key, one.Value, isTable: false)), StringComparer.OrdinalIgnoreCase);

    // A join tests many points against few polygons.
    private static readonly ThreadLocal<Cache> s_parsed = new(() => new Cache());

    public static UserFunction? Find(string name) => s_all.GetValueOrDefault(name)?.Value;

    private static string PointText(double x, double y) => double.IsFinite(x) && double.IsFinite(y)
        ? string.Create(CultureInfo.InvariantCulture, $"POINT({x:R} {y:R})") : throw new FormatException("A coordinate must be finite.");

    private static string Validated(string text)
    {
        Parse(text);
        return text;
    }

    private static string? FromGeoJson(string json)
    {
        if (s_parsed.Value!.Converted.TryGetValue(json, out var known)) return known;
        if (GeoJson.ToWkt(json) is not { } text) return null;
        return Parse(text).Geometry is Point ? text : CacheWithRoomFor(json.Length + text.Length).Converted[json] = text;
    }

    private static double? Distance(string one, string other) =>
        (Parse(one).Geometry, Parse(other).Geometry) is ({ IsEmpty: false } from, { IsEmpty: false } to) ? from.Distance(to) : null;

    private static double? DistanceOnSphere(string one, string other)
    {
        if ((AsPoint(one).Coordinate, AsPoint(other).Coordinate) is not ({ } from, { } to)) return null;
        if (Math.Abs(from.Y) > 90 || Math.Abs(to.Y) > 90) throw new FormatException("A latitude is beyond 90. The longitude comes first.");
        var (a, b, between) = (double.SinCosPi(from.Y / 180), double.SinCosPi(to.Y / 180), double.SinCosPi((to.X - from.X) / 180));
        var sine = double.Hypot(b.CosPi * between.SinPi, (a.CosPi * b.SinPi) - (a.SinPi * b.CosPi * between.CosPi));
        return EarthRadius * Math.Atan2(sine, (a.SinPi * b.SinPi) + (a.CosPi * b.CosPi * between.CosPi));
    }

    private static Point AsPoint(string text) => Parse(text).Geometry as Point ?? throw new FormatException("It takes only points.");

    private static IPreparedGeometry Parse(string text)
    {
        var cache = s_parsed.Value!;
        if (cache.Geometries.TryGetValue(text, out var known)) return known;
        EnsureIsOneGeometry(text);
        var geometry = PreparedGeometryFactory.Prepare(cache.Reader.Read(text));
        if (geometry.Geometry is Point) return geometry;
        return CacheWithRoomFor(text.Length).Geometries[text] = geometry;
    }

    private static Cache CacheWithRoomFor(int characters)
    {
        if (s_parsed.Value!.Characters > MaxCachedCharacters) s_parsed.Value = new Cache();
        s_parsed.Value.Characters += characters;
        return s_parsed.Value;
    }

    // The reader ignores what follows the first geometry.
    private static void EnsureIsOneGeometry(string text)
    {
        var (depth, end) = (0, text.AsSpan().TrimEnd().Length - 1);
        for (var at = 0; at < end; at++)
        {
            if (text[at] == '(' && ++depth > MaxDepth) throw new FormatException($"A geometry can have at most {MaxDepth} levels.");
            if (text[at] == ')' && --depth <= 0) throw new FormatException("The text continues after its geometry.");
        }
    }

    private sealed class Cache
    {
        public WKTReader Reader { get; } = new();

        public Dictionary<string, IPreparedGeometry> Geometries { get; } = [];

        /// <summary>The WKT of geometries, by their GeoJSON.</summary>
        public Dictionary<string, string> Converted { get; } = [];

        public long Characters { get; set; }
    }
}
