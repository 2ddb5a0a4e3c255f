using System.Net;
using System.Net.Sockets;
using System.Text;
using Pipeline.EndToEnd.Faults;
using Pipeline.Gateway;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>Messages that no driver sends get an error or end their connection, and never harm the endpoint.</summary>
[Trait("Tier", "Quick")]
[Collection(GatewayTests.Name)]
public sealed class ProtocolTests(GatewaySite site, ITestOutputHelper output)
{
    private const int MaxBytes = 1 << 20;

    private static readonly string[] s_statements =
    [
        "set a.b = 'c'", "begin read only", "rollback to s", "savepoint s", "show datestyle", "deallocate all", "commit", "",
        "select $1::regclass, cast($1 as regtype) from pg_catalog.pg_am, unnest([1]) u where 'a' operator(pg_catalog.~) 'b' collate c",
    ];

    [Theory]
    [InlineData(false, "7FFFFFFF")]
    [InlineData(false, "00000003")]
    [InlineData(false, "0000000800020000")]
    [InlineData(false, "474554202F20485454502F312E31")] // GET / HTTP/1.1
    [InlineData(true, "5110000000")]
    [InlineData(true, "51FFFFFFFF")]
    [InlineData(true, "7A00000004")]
    public async Task Message_MalformedOrOversized_IsRejectedWithoutItsBody(bool signsIn, string hex)
    {
        await using var stream = signsIn ? await SignInAsync() : await ConnectAsync(site.Server);

        await stream.WriteAsync(Convert.FromHexString(hex));

        Assert.Equal(["E 08P01"], await ReadToEndAsync(stream));
    }

    [Fact]
    public async Task Portal_FetchedInSteps_IsSuspendedAndResumed()
    {
        await using var stream = await SignInAsync();
        var messages = new MessageWriter().Begin('P').String("").String("from range(3)").Int16(0).End()
            .Begin('B').String("p").String("").Int16(0).Int16(0).Int16(0).End();
        for (var i = 0; i < 2; i++) messages.Begin('E').String("p").Int32(2).End();
        messages.Begin('S').End().Begin('E').String("p").Int32(0).End().Begin('C').Byte('P').String("p").End().Begin('S').End();

        await messages.Begin('X').End().FlushAsync(stream, default);

        Assert.Equal(["1", "2", "D", "D", "s", "D", "C", "Z", "E 34000", "Z"], await ReadToEndAsync(stream));
    }

    [Fact]
    public async Task Connections_BeyondTheMaxOrSilent_AreClosed()
    {
        var options = new GatewayOptions(new(IPAddress.Loopback, 0), site.App.Http.BaseAddress!) { MaxConnections = 1 };
        await using var full = new GatewayServer(options);
        await using var impatient = new GatewayServer(options with { StartupTimeout = TimeSpan.FromMilliseconds(50) });
        await using var first = await SignInAsync(full);
        await using var second = await ConnectAsync(full);
        await using var silent = await ConnectAsync(impatient);

        await second.WriteAsync(Startup());

        Assert.Equal(["E 53300"], await ReadToEndAsync(second));
        Assert.Empty(await ReadToEndAsync(silent));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Messages_MutatedAtRandom_GetNoInternalError()
    {
        var (random, seen) = (new Random(Seeds.Next(output)), new HashSet<string>());
        for (var round = 0; round < 20; round++)
        {
            await using var stream = await SignInAsync();
            var messages = new MessageWriter();
            for (var i = 0; i < 40; i++)
            {
                var sql = s_statements[random.Next(s_statements.Length)];
                var value = Value(random);
                Add(messages, 'P', body => body.String("").String(sql).Int16(1).Int32(random.GetItems([0, .. PgType.All.Keys], 1)[0]));
                Add(messages, 'B', body => body.String("").String("").Int16(1).Int16(random.Next(2))
                    .Int16(1).Int32(value.Length).Bytes(value).Int16(0));
                Add(messages, random.Next(2) == 0 ? 'D' : 'C', body => body.Byte(random.Next(2) == 0 ? 'S' : 'P').String(""));
                Add(messages, 'E', body => body.String("").Int32(random.Next(-1, 2)));
                Add(messages, 'S', body => body);
                Add(messages, 'Q', body => body.String(sql));
            }

            var reading = ReadToEndAsync(stream);
            await messages.Begin('X').End().FlushAsync(stream, default);
            var answers = await reading;
            Assert.Equal(80, answers.Count("Z".Equals));
            seen.UnionWith(answers);
        }

        Assert.Empty(site.Bugs);
        Assert.Superset(new HashSet<string> { "C", "D", "E 08P01", "E 22021" }, seen);

        void Add(MessageWriter to, char type, Func<MessageWriter, MessageWriter> write)
        {
            var body = write(new MessageWriter()).Written.ToArray().ToList();
            for (var changes = random.Next(-6, 3); changes > 0 && body.Count > 0; changes--)
            {
                var at = random.Next(body.Count);
                if (random.Next(2) == 0) body[at] = (byte)random.Next(256);
                else body.RemoveRange(at, Math.Min(body.Count - at, random.Next(1, 8)));
            }

            to.Begin(type).Bytes([.. body]).End();
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Parameters_OfRandomBytes_AreRejectedOrBecomeOneExpression()
    {
        var (random, accepted) = (new Random(Seeds.Next(output)), 0);
        int[] types = [0, .. PgType.All.Keys];
        for (var round = 0; round < 100_000; round++)
        {
            try
            {
                var literal = Literals.Of(types[random.Next(types.Length)], Value(random), isBinary: random.Next(2) == 0);
                var tokens = Assert.Single(SqlTokenList.Split($"({literal}) end"));
                Assert.Equal(tokens.Count - 2, tokens.Closing(0));
                accepted++;
            }
            catch (PgException)
            {
                // The client is told.
            }
        }

        Assert.InRange(accepted, 10_000, 90_000);
    }

    private static byte[] Value(Random random) => random.Next(2) == 0
        ? random.GetItems<byte>([0, 0, 0, 0, 1, 1, 39, 64, 127, 128, 255], random.GetItems([0, 1, 2, 4, 8, 10, 12, 16, 20, 28], 1)[0])
        : Encoding.UTF8.GetBytes(string.Concat(
            random.GetItems(["{", "}", "'", "\"", "\\", ",", "1", ".", "e", "-", ")", ";", "\\x", " BC"], random.Next(6))));

    private static byte[] Startup()
    {
        var body = new MessageWriter().Int32(3 << 16).String("user").String("u").Byte('\0').Written.ToArray();
        return new MessageWriter().Int32(body.Length + 4).Bytes(body).Written.ToArray();
    }

    private static async Task<Stream> ConnectAsync(GatewayServer server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server.Address);
        return new NetworkStream(socket, ownsSocket: true);
    }

    // The types of the messages, and the codes of errors.
    private static async Task<List<string>> ReadToEndAsync(Stream stream)
    {
        var answers = new List<string>();
        try
        {
            while (await Message.ReadAsync(stream, MaxBytes, default) is var message)
                answers.Add(message.Type == 'E'
                    ? $"E {new[] { message.String(), message.String(), message.String() }[2][1..]}"
                    : $"{message.Type}");
        }
        catch (IOException)
        {
            // The endpoint has closed the connection.
        }

        return answers;
    }

    private async Task<Stream> SignInAsync(GatewayServer? server = null)
    {
        var stream = await ConnectAsync(server ?? site.Server);
        await new MessageWriter().Bytes(Startup()).Begin('p').String(site.KeyOf("analyst")).End().FlushAsync(stream, default);
        while ((await Message.ReadAsync(stream, MaxBytes, default)).Type != 'Z')
        {
        }

        return stream;
    }
}
