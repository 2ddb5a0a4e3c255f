using System.Text.Json;
using Avro;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Google.Protobuf;
using Microsoft.Extensions.Configuration;
using Pipeline.Streams;
using Pipeline.Tests.Storage.Pseudonyms;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Kafka;

/// <summary>Events that Confluent's serializers and Google's Protobuf library have written.</summary>
[Trait("Tier", "Full")]
public sealed class SchemaRegistryTests : IAsyncLifetime
{
    private const string Order = """
        { "type": "record", "name": "Order", "fields": [
          { "name": "id", "type": "long" },
          { "name": "price", "type": { "type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2 } },
          { "name": "day", "type": { "type": "int", "logicalType": "date" } },
          { "name": "time", "type": { "type": "long", "logicalType": "timestamp-micros" } },
          { "name": "note", "type": ["null", "string"] },
          { "name": "window_start", "type": "float" },
          { "name": "tags", "type": { "type": "array", "items": "string" } },
          { "name": "buyer", "type": ["null", { "type": "record", "name": "Buyer", "fields": [
            { "name": "email", "type": "string" },
            { "name": "tier", "type": { "type": "enum", "name": "Tier", "symbols": ["BASIC", "GOLD"] } }] }] }] }
        """;

    private const string Id = """{ "type": "record", "name": "Row", "fields": [{ "name": "id", "type": "long" }] }""";

    private const string Cents = """{ "name": "x", "type": { "type": "bytes", "logicalType": "decimal", "precision": 38, "scale": """;

    private static readonly SerializationContext s_value = new(MessageComponentType.Value, "trades");

    private readonly StreamBed _bed = new();
    private readonly MockRegistry _registry = new();
    private CachedSchemaRegistryClient _client = null!;
    private StreamHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        await _registry.StartAsync();
        _client = new(new SchemaRegistryConfig { Url = _registry.Url, BasicAuthUserInfo = $"{MockRegistry.User}:{MockRegistry.Password}" });
        _host = new(_bed.Store, _bed.Hubs, _bed.Sink, _bed.Models, _bed.Time, gathers: false, configure: services => MockKafka.Configure(
            services, _bed.Hubs, ("PipelineSchemaRegistry:main:url", _registry.Url),
            ("PipelineSchemaRegistry:main:username", MockRegistry.User),
            ("PipelineSchemaRegistry:main:password", MockRegistry.Password)));
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _registry.DisposeAsync();
        _client.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Avro_GivesTypedColumns_AndTheSerializersValues()
    {
        await SendOrderAsync();

        await RunAsync("select * exclude (enqueued_time, sequence_number) from trades");

        Assert.Equal(
            "id BIGINT, price DECIMAL(9,2), day DATE, time TIMESTAMP, note VARCHAR, window_start_ DOUBLE, tags VARCHAR, "
            + "buyer_email VARCHAR, buyer_tier VARCHAR",
            await ColumnsAsync());
        Assert.Equal(
            ["""[7,-0.05,"1969-07-20","1970-01-01 00:00:01.000002",null,0.1,"[\"a\",\"ü\"]","anna.canary@example.org","GOLD"]"""],
            _bed.Sink.Rows());
    }

    [Theory]
    [InlineData("")]
    [InlineData(""", "primaryKey": ["id"] """)]
    public async Task Avro_OfDebezium_FollowsTheTable(string more)
    {
        const string Envelope = """
            { "type": "record", "name": "Envelope", "fields": [
              { "name": "before", "type": ["null", { "type": "record", "name": "Value", "fields": [
                { "name": "id", "type": "long" },
                { "name": "price", "type": { "type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2 } },
                { "name": "day", "type": { "type": "int", "connect.name": "io.debezium.time.Date" } }] }] },
              { "name": "after", "type": ["null", "Value"] }, { "name": "op", "type": "string" }] }
            """;
        var value = (RecordSchema)((UnionSchema)((RecordSchema)Avro.Schema.Parse(Envelope))["before"].Schema)[1];
        GenericRecord Row(long id, decimal price) => Record(value, ("id", id), ("price", new AvroDecimal(price)), ("day", -1));
        await SendAvroAsync(Envelope, ("before", null), ("after", Row(1, 1.25m)), ("op", "r"));
        await SendAvroAsync(Envelope, ("before", null), ("after", Row(2, 5.00m)), ("op", "c"));
        await SendAvroAsync(Envelope, ("before", Row(1, 1.25m)), ("after", Row(1, 2.75m)), ("op", "u"));
        await SendAvroAsync(Envelope, ("before", Row(2, 5.00m)), ("after", null), ("op", "d"));
        Send([]);

        await RunAsync("select day, sum(price) as total, count(*) as n from trades group by day", $""", "format": "debezium" {more}""");
        await _host.Runtime.FlushAsync("s", default);

        Assert.Equal(["""["1969-12-31",2.75,1]"""], _bed.Sink.Rows());
        Assert.Empty(await DeadLettersAsync());
    }

    [Fact]
    public async Task Avro_WithPseudonyms_KeepsNoRealValue()
    {
        var order = await SendOrderAsync();
        Send(order[..^1]);

        await RunAsync("select buyer_email from trades", """, "pseudonyms": ["buyer_email"] """);

        Assert.DoesNotContain("canary", Assert.Single(_bed.Sink.Rows()));
        Assert.DoesNotContain(Convert.ToBase64String(order[..30]), Assert.Single(await DeadLettersAsync()).Body);
        Assert.Empty(Canary.FilesWith(_bed.Folder, "canary"));
    }

    [Fact]
    public async Task Avro_OlderAndNewerVersions_AreReadAsTheAppliedOne()
    {
        const string Applied = """
            { "type": "record", "name": "Row", "fields": [{ "name": "key", "type": "long", "aliases": ["id"] },
              { "name": "since", "type": { "type": "int", "logicalType": "date" }, "default": 1 }] }
            """;
        await SendAvroAsync(Id, ("id", 1L));
        await SendAvroAsync(Applied, ("key", 2L), ("since", new DateTime(2026, 3, 2)));
        await RunAsync("select key, since from trades");

        await SendAvroAsync(
            """{ "type": "record", "name": "Row", "fields": [{ "name": "extra", "type": "string" }, { "name": "key", "type": "int" }] }""",
            ("extra", "x"), ("key", 3));
        await _host.DeliverAsync(0, 2, 1);

        Assert.Equal(["""[1,"1970-01-02"]""", """[2,"2026-03-02"]""", """[3,"1970-01-02"]"""], _bed.Sink.Rows());
        Assert.Equal(
            2, (await _host.Streams.FindAsync("s", default))!.Spec!.Value.GetProperty("registry").GetProperty("version").GetInt32());
    }

    [Fact]
    public async Task Avro_ReferencesFixedDecimalsAndDebeziumTimes_AreResolved()
    {
        _registry.Register("money", "AVRO", """
            { "type": "record", "name": "shop.Money", "fields": [
              { "name": "net",
                "type": { "type": "fixed", "name": "Cents", "size": 2, "logicalType": "decimal", "precision": 4, "scale": 2 } },
              { "name": "tax", "type": "Cents" }] }
            """);
        var id = _registry.Register("trades-value", "AVRO", """
            { "type": "record", "name": "Row", "fields": [{ "name": "m", "type": "shop.Money" },
              { "name": "t", "type": { "type": "long", "connect.name": "io.debezium.time.Timestamp" } },
              { "name": "n", "type": { "type": "long", "logicalType": "timestamp-nanos" } }] }
            """, ("shop.Money", "money"));
        Send(Framed(id, [0x04, 0xD2, 0xFF, 0xFF, 0x02, 0x01]));

        await RunAsync("select m_net, m_tax, t, n from trades");

        Assert.Equal(["""[12.34,-0.01,"1970-01-01 00:00:00.001","1969-12-31 23:59:59.999999"]"""], _bed.Sink.Rows());
    }

    [Theory]
    [InlineData("""{ "name": "x", "type": "string" }""", """{ "name": "y", "type": "string", "aliases": ["x"] }""", "0261", "a")]
    [InlineData("""{ "name": "x", "type": "string" }""", """{ "name": "x", "type": "bytes" }""", "04C3BC", "ü")]
    [InlineData("""{ "name": "x", "type": "string" }""", """{ "name": "x", "type": "bytes" }""", "02FF", null)]
    [InlineData("""{ "name": "x", "type": "bytes" }""", """{ "name": "x", "type": "string" }""", "0261", "YQ==")]
    [InlineData("""{ "name": "x", "type": ["null", "long", "string"] }""", null, "020A", """{"long":5}""")]
    [InlineData("""{ "name": "x", "type": ["null", "long", "string"] }""", """{ "name": "x", "type": "string" }""", "0235",
        """{"string":"5"}""")]
    [InlineData("""{ "name": "x", "type": "long" }""", """{ "name": "x", "type": ["long", "string"] }""", "000A", "5")]
    [InlineData(Cents + "2 } }", Cents + "3 } }", "0404CE", "1.23")]
    [InlineData(Cents + "2 } }", Cents + "3 } }", "0404D2", null)]
    [InlineData(Cents + "2 } }", null, "1A018EE90FF6C373E0EE4E3F0AD2", "1234567890123456789012345678.90")]
    [InlineData("""{ "name": "x", "type": { "type": "long", "logicalType": "date" } }""", null, "0A", "5")]
    [InlineData("""{ "name": "x", "type": { "type": "bytes", "logicalType": "decimal" } }""", null, "0261", "YQ==")]
    [InlineData("""
        { "name": "x", "type": { "type": "record", "name": "io.debezium.data.VariableScaleDecimal",
          "fields": [{ "name": "scale", "type": "int" }, { "name": "value", "type": "bytes" }] } }
        """, null, "060404D2", "1.234000000000000000")]
    public async Task Avro_OfAnotherVersion_IsLosslessOrADeadLetter(string applied, string? written, string payload, string? expected)
    {
        int Register(string field) =>
            _registry.Register("trades-value", "AVRO", $$"""{ "type": "record", "name": "R", "fields": [{{field}}] }""");
        Register(applied);
        await PutAsync("select x::varchar from trades");

        Send(Framed(Register(written ?? applied), Convert.FromHexString(payload)));
        await _host.DeliverAsync(0, 0, 1);

        Assert.Equal(expected, _bed.Sink.Rows().Select(row => JsonElement.Parse(row)[0].GetString()).SingleOrDefault());
        Assert.Equal(expected is null ? 1 : 0, (await DeadLettersAsync()).Count);
    }

    [Fact]
    public async Task SchemaId_IsLookedUpInTheContextOfItsSubject()
    {
        _registry.Register(
            "other-value", "AVRO", """{ "type": "record", "name": "Other", "fields": [{ "name": "id", "type": "string" }] }""");
        Send(Framed(_registry.Register(":.eu:trades-value", "AVRO", Id), [10]));

        await RunAsync("select id from trades", registry: """{ "connection": "main", "subject": ":.eu:trades-value" }""");

        Assert.Equal(["[5]"], _bed.Sink.Rows());
    }

    [Fact]
    public async Task JsonSchema_GivesTypedColumns_AndPlainJsonStillCounts()
    {
        var payment =
            new Payment { Id = 1, Amount = 2.5, At = new DateTime(2026, 3, 2, 10, 0, 0, DateTimeKind.Utc), Payer = new() { Name = "a" } };
        Send(await new JsonSerializer<Payment>(_client).SerializeAsync(payment, s_value));
        Send("""{"Id":2}"""u8.ToArray());

        await RunAsync("select * exclude (enqueued_time, sequence_number) from trades");

        Assert.Equal("Id BIGINT, Amount DOUBLE, At TIMESTAMP, Payer_Name VARCHAR", await ColumnsAsync());
        Assert.Equal(["""[1,2.5,"2026-03-02 10:00:00","a"]""", "[2,null,null,null]"], _bed.Sink.Rows());
    }

    [Fact]
    public async Task Protobuf_GivesTypedColumns_DefaultsAndWellKnownTypes()
    {
        _registry.Register("common", "PROTOBUF", """syntax = "proto3"; package shop; message Buyer { string name = 1; }""");
        var id = _registry.Register("trades-value", "PROTOBUF", """
            syntax = "proto3";
            package shop;
            import "shop/common.proto";
            import "google/protobuf/timestamp.proto";
            import "google/protobuf/wrappers.proto";
            import "confluent/meta.proto";
            import "confluent/type/decimal.proto";
            message Other { int32 x = 1; }
            message Order {
              enum State { NEW = 0; PAID = 1; }
              sint64 id = 1; int32 size = 2; optional string note = 3; State state = 4; Buyer buyer = 5;
              google.protobuf.Timestamp time = 6; google.protobuf.DoubleValue rate = 7;
              repeated int32 lots = 8; map<string, bool> flags = 9;
              confluent.type.Decimal price = 10 [(confluent.field_meta) = { params: [{ key: "scale", value: "2" }] }];
            }
            """, ("shop/common.proto", "common"));
        var time = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTime(new DateTime(2026, 3, 2, 10, 0, 0, 500, DateTimeKind.Utc));
        Send(Framed(id, [2, 2, .. Proto(to =>
        {
            Tag(to, 1, WireFormat.WireType.Varint).WriteSInt64(-7);
            Tag(to, 2, WireFormat.WireType.Varint).WriteInt32(-1);
            Tag(to, 4, WireFormat.WireType.Varint).WriteEnum(1);
            Tag(to, 5).WriteMessage(new Google.Protobuf.WellKnownTypes.StringValue { Value = "anna" });
            Tag(to, 6).WriteMessage(time);
            Tag(to, 7).WriteMessage(new Google.Protobuf.WellKnownTypes.DoubleValue());
            Tag(to, 8).WriteBytes(ByteString.CopyFrom(1, 2));
            Tag(to, 9).WriteBytes(ByteString.CopyFrom(10, 1, (byte)'a', 16, 1));
            Tag(to, 10).WriteBytes(ByteString.CopyFrom(10, 2, 0x04, 0xD2, 24, 2));
            Tag(to, 99).WriteString("unknown");
        })]));
        Send(Framed(id, [2, 2]));

        await RunAsync(
            "select * exclude (enqueued_time, sequence_number) from trades", registry: """{ "connection": "main", "message": "Order" }""");

        Assert.Equal(
            "id BIGINT, size BIGINT, note VARCHAR, state VARCHAR, buyer_name VARCHAR, time TIMESTAMP, rate DOUBLE, lots VARCHAR, "
            + "flags VARCHAR, price DECIMAL(38,18)",
            await ColumnsAsync());
        Assert.Equal(
            [
                """[-7,-1,null,"PAID","anna","2026-03-02 10:00:00.5",0.0,"[1,2]","{\"a\":true}",12.340000000000000000]""",
                """[0,0,null,"NEW",null,null,null,"[]","{}",null]""",
            ],
            _bed.Sink.Rows());

        static CodedOutputStream Tag(CodedOutputStream to, int number, WireFormat.WireType type = WireFormat.WireType.LengthDelimited)
        {
            to.WriteTag(number, type);
            return to;
        }
    }

    [Fact]
    public async Task EmptyBody_PassesThrough_AsATombstone()
    {
        using var registries = new Pipeline.Streams.Kafka.SchemaRegistries(
            new ConfigurationBuilder().AddInMemoryCollection([new("PipelineSchemaRegistry:main:url", _registry.Url)]).Build());
        var tombstone = new StreamEvent(default, 0, 0, null) { Carrier = "its key" };

        Assert.Equal([tombstone], await registries.DecodeAsync(new RegistrySpec("main", "s", 1, null), [tombstone], default));
    }

    [Theory]
    [InlineData(503)]
    [InlineData(404)]
    [InlineData(401)]
    public async Task RegistryOutage_RaisesAnAlarm_AndLosesNoEvent(int status)
    {
        await SendAvroAsync(Id, ("id", 1L));
        await PutAsync("select id from trades");
        _registry.Outage = status;

        await Assert.ThrowsAsync<EventHubException>(() => _host.DeliverAsync(0, 0, 1));
        Assert.Contains("The schema registry 'main' cannot be reached", Assert.Single((await _host.StateAsync("s")).Alarms).Message);
        _registry.Outage = null;
        await _host.TickAsync();

        Assert.Equal(["[1]"], _bed.Sink.Rows());
        Assert.Empty(await DeadLettersAsync());
    }

    [Fact]
    public async Task MalformedPayloads_AreDeadLetters_ThatSayWhy()
    {
        var list = _registry.Register("list", "AVRO", """
            { "type": "record", "name": "Node", "fields": [{ "name": "next", "type": ["null", "Node"] }] }
            """);
        var nulls = _registry.Register("nulls", "AVRO", """{ "type": "array", "items": "null" }""");
        var text = _registry.Register("text", "AVRO", "\"string\"");
        var tree = _registry.Register("tree", "PROTOBUF", """syntax = "proto3"; message Tree { Tree left = 1; }""");
        var broken = _registry.Register("broken", "PROTOBUF", """syntax = "proto3"; message Tree { Unknown left = 1; }""");
        (byte[] Event, string Reason)[] cases =
        [
            (Framed(99, [0]), "schema id 99. The registry 'main' does not have it"),
            (Framed(list, [.. Enumerable.Repeat((byte)2, 500_000)]), "nested more than 60 levels"),
            (Framed(list, [0, 0]), "extra bytes"),
            (Framed(nulls, [0xFE, 0xFF, 0xFF, 0xFF, 0xFF, 0x7F]), "larger than 1 MB"),
            (Framed(text, [0xFE, 0xFF, 0xFF, 0xFF, 0x0F]), "not valid Avro of schema id 3: it ends in the middle"),
            (Framed(tree, [2, 8]), "a message that the schema lacks"),
            (Framed(tree, [0, 8, 1]), "the field 'left' has another type"),
            (Framed(broken, [0]), "schema cannot be parsed"),
        ];
        Array.ForEach(cases, one => Send(one.Event));
        await SendAvroAsync(Id, ("id", 1L));

        await RunAsync("select id from trades");

        var letters = await DeadLettersAsync();
        Assert.Equal(cases.Length, letters.Count);
        Assert.All(letters, letter => Assert.Contains(cases[letter.SequenceNumber].Reason, letter.Reason));
        Assert.Equal(["[1]"], _bed.Sink.Rows());
    }

    [Theory]
    [InlineData("\"mian\"", "Set PipelineSchemaRegistry__mian__url")]
    [InlineData("\"http://localhost:8081\"", "not an address")]
    [InlineData("\"main\"", "has no subject 'trades-value'")]
    public async Task Spec_WithAWrongRegistry_SaysWhatToDo(string registry, string advice)
    {
        var error = await Assert.ThrowsAsync<SpecException>(() => PutAsync("select 1", registry: registry));

        Assert.Equal("/registry", Assert.Single(error.Faults).Pointer);
        Assert.Contains(advice, error.Message);
    }

    private static byte[] Framed(int id, byte[] payload) => [0, 0, 0, 0, (byte)id, .. payload];

    private static byte[] Proto(Action<CodedOutputStream> write)
    {
        using var bytes = new MemoryStream();
        using (var to = new CodedOutputStream(bytes, leaveOpen: true))
            write(to);
        return bytes.ToArray();
    }

    private static GenericRecord Record(RecordSchema schema, params (string Name, object? Value)[] fields)
    {
        var record = new GenericRecord(schema);
        Array.ForEach(fields, field => record.Add(field.Name, field.Value));
        return record;
    }

    private byte[] Send(byte[] body)
    {
        _bed.Hubs.SendAsync("trades", [new OutgoingEvent(body)], default);
        return body;
    }

    private async Task<byte[]> SendAvroAsync(string schema, params (string Name, object? Value)[] fields) =>
        Send(await new AvroSerializer<GenericRecord>(_client)
            .SerializeAsync(Record((RecordSchema)Avro.Schema.Parse(schema), fields), s_value));

    private Task<byte[]> SendOrderAsync()
    {
        var buyer = (RecordSchema)((UnionSchema)((RecordSchema)Avro.Schema.Parse(Order))["buyer"].Schema)[1];
        return SendAvroAsync(
            Order, ("id", 7L), ("price", new AvroDecimal(-0.05m)), ("day", new DateTime(1969, 7, 20)),
            ("time", DateTime.UnixEpoch.AddMicroseconds(1_000_002)), ("note", null), ("window_start", 0.1f),
            ("tags", new object[] { "a", "ü" }),
            ("buyer", Record(
                buyer, ("email", "anna.canary@example.org"), ("tier", new GenericEnum((EnumSchema)buyer["tier"].Schema, "GOLD")))));
    }

    private Task<string?> PutAsync(string query, string more = "", string registry = "\"main\"") => _host.PutAsync("s", $$"""
        { "hub": "trades", "registry": {{registry}}, "query": {{JsonSerializer.Serialize(query)}}, "from": "earliest",
          "sinks": [{ "record": "all" }] {{more}} }
        """);

    private async Task RunAsync(string query, string more = "", string registry = "\"main\"")
    {
        await PutAsync(query, more, registry);
        await _host.DeliverAsync(0, 0, 100);
    }

    private async Task<string> ColumnsAsync() =>
        string.Join(", ", (await _host.Streams.FindAsync("s", default))!.Columns!.Select(column => $"{column.Name} {column.Type}"));

    private async Task<IReadOnlyList<DeadLetter>> DeadLettersAsync() => (await _host.Quarantine.LatestAsync("s", 100, default)).Events;

    private sealed class Payment
    {
        public long Id { get; set; }

        public double? Amount { get; set; }

        public DateTime At { get; set; }

        public Payer? Payer { get; set; }
    }

    private sealed class Payer
    {
        public string? Name { get; set; }
    }
}
