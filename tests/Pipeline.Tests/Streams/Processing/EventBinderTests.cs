using Pipeline.Sql;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Processing;

public sealed class EventBinderTests
{
    [Fact]
    public void Event_OfEveryType_HasItsValuesOrNulls()
    {
        var time = new DateTime(2026, 1, 5, 8, 0, 0, 0, 1, DateTimeKind.Utc);
        var id = Guid.Parse("00000000-0000-0000-0000-000000000007");

        var read = Read(
            "true", "1", "'nan'", "'0.1'", "'é\"'", $"'{id}'", "'2026-01-05'", $"'{time:O}'", $"'{time:O}'", "'[1, inf]'", "2.5");

        Assert.Equal(new All(true, 1, double.NaN, 0.1m, "é\"", id, new(2026, 1, 5), time, time, read.List) { Set = 2.5f }, read);
        Assert.Equal([1, double.PositiveInfinity], read.List!);
        Assert.Equal(new All(null, null, null, null, null, null, null, null, null, null), Read([.. Enumerable.Repeat("NULL", 11)]));
    }

    private static All Read(params string[] values)
    {
        var properties = typeof(All).GetProperties();
        var columns = properties.Select(property => ClrTypes.SqlTypeOf(property.PropertyType)!)
            .Zip(values, (type, value) => EventBinder.ColumnSql($"CAST({value} AS {type})", type));
        using var session = DuckDbSession.Open();
        session.Confine();
        return session.Read($"SELECT {string.Join(", ", columns)}", row => row.Read() ? EventBinder.Compile<All>(properties)(row) : null)!;
    }

    private sealed record All(
        bool? Flag, int? Count, double? Price, decimal? Exact, string? Text, Guid? Id, DateOnly? Day, DateTime? Time, DateTimeOffset? Zoned,
        double[]? List)
    {
        public float? Set { get; init; }
    }
}
