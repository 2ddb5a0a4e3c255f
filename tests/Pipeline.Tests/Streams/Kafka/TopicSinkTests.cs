using Avro;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Pipeline.Streams;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Kafka;

[Trait("Tier", "Full")]
public sealed class TopicSinkTests : IAsyncLifetime
{
    private readonly StreamBed _bed = new();
    private readonly MockKafka _kafka = new("results");
    private readonly MockRegistry _registry = new();
    private StreamHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        await _registry.StartAsync();
        _host = _bed.Host(configure: services => MockKafka.Configure(
            services, _bed.Hubs, ("PipelineKafka:test:bootstrapServers", _kafka.Servers),
                ("PipelineSchemaRegistry:main:url", _registry.Url),
            ("PipelineSchemaRegistry:main:username", MockRegistry.User), ("PipelineSchemaRegistry:main:password", MockRegistry.Password)));
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _registry.DisposeAsync();
        _kafka.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Avro_IsReadByConfluentsDeserializer_AndADeleteIsATombstone()
    {
        await PutAsync(
            "select id, id / 2 as half, 1234567890123456789.05 as wide, date '1969-07-20' as day, "
            + "timestamptz '2026-03-02 10:00:00.000001+01' as at, [id] as list, null::int as nothing, true as yes from trades",
            """ "primaryKey": ["id"], "registry": "main" """);
        await RunAsync("""{"id":1}""");
        await RunAsync("""{"id":1,"__deleted":true}""");

        var records = _kafka.ReadAll("results");
        Assert.Equal([("1", false), ("1", true)], records.Select(record => (record.Key, record.Value is null)));
        using var client = new CachedSchemaRegistryClient(
            new SchemaRegistryConfig { Url = _registry.Url, BasicAuthUserInfo = $"{MockRegistry.User}:{MockRegistry.Password}" });
        var row = await new AvroDeserializer<GenericRecord>(client)
            .DeserializeAsync(records[0].Value, false, new SerializationContext(MessageComponentType.Value, "results"));
        Assert.Equal(
            [
                1L, 0.5, new AvroDecimal(1234567890123456789.05m), new DateTime(1969, 7, 20),
                new DateTime(2026, 3, 2, 9, 0, 0).AddMicroseconds(1), "[1]", null, true,
            ],
            row.Schema.Fields.Select(field => (object?)row[field.Name]));
    }

    [Fact]
    public async Task Row_AboveTheMaxMessageSize_IsADeadLetter_AndTheOthersAreSentOnce()
    {
        await PutAsync("select id, text || text as text from trades", """ "key": "id" """);

        await RunAsync([.. ((int[])[1, 100_000, 600_000]).Select(id => $$"""{"id":{{id}},"text":"{{new string('x', id)}}"}""")]);
        await RunAsync("""{"id":2}""");

        Assert.Equal(["1", "100000", "2"], _kafka.ReadAll("results").Select(record => record.Key).Order(StringComparer.Ordinal));
        Assert.Contains("max message size", Assert.Single((await _host.Quarantine.LatestAsync("s", 10, default)).Events).Reason);
        Assert.Equal(StreamAlarm.RowsRejected, Assert.Single((await _host.StateAsync("s")).Alarms).Kind);
    }

    [Theory]
    [InlineData("select id from trades", """ "primaryKey": ["di"] """, "no column 'di'")]
    [InlineData("select id from trades", """ "primaryKey": ["id"], "key": "id" """, "Remove 'key'")]
    [InlineData("select id + 1 from trades", """ "registry": "main" """, "with AS in the query")]
    [InlineData("select id from trades", """ "registry": "mian" """, "no schema registry 'mian'")]
    public async Task Sink_ThatCannotWork_SaysWhatToDo(string query, string fields, string advice) =>
        Assert.Contains(advice, (await Assert.ThrowsAsync<SpecException>(() => PutAsync(query, fields))).Message);

    private Task<string?> PutAsync(string query, string fields) => _host.PutAsync("s", $$"""
        { "hub": "trades", "columns": { "id": "BIGINT", "text": "VARCHAR" }, "primaryKey": ["id"], "from": "earliest",
          "query": "{{query}}", "sinks": [{ "kafka": "test", "topic": "results", {{fields}} }] }
        """);

    private Task<bool> RunAsync(params string[] events)
    {
        foreach (var body in events) _bed.Hubs.Append("trades", 0, body);
        return _host.Runtime.FlushAsync("s", default);
    }
}
