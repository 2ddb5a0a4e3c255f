using System.Text;
using Avro.IO;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>Writes Avro container files with Apache Avro's encoder, from values in the order of their encoding.</summary>
internal static class AvroFiles
{
    /// <summary>The schema of Event Hubs Capture.</summary>
    public static readonly string Capture = Record(
        ("SequenceNumber", "'long'"), ("Offset", "'string'"), ("EnqueuedTimeUtc", "'string'"),
        ("SystemProperties", "{'type':'map','values':['long','double','string','bytes']}"),
        ("Properties", "{'type':'map','values':['long','double','string','bytes','null']}"), ("Body", "['null','bytes']"));

    /// <summary>A captured event with the string property <c>site</c>.</summary>
    public static object[] Event(int number, string site, string body) =>
        [number, $"{number}", "12/1/2026 1:05:00 PM", 0, 1, "site", 2, site, 0, 1, body];

    /// <summary>A record's schema. Apostrophes stand for quotes.</summary>
    public static string Record(params (string Name, string Type)[] fields) =>
        $"{{'type':'record','name':'Row','fields':[{string.Join(',', fields.Select(f => $"{{'name':'{f.Name}','type':{f.Type}}}"))}]}}";

    /// <summary>A file with a block for each row. Byte arrays are written without a length.</summary>
    public static byte[] Write(string schema, params IEnumerable<object[]> rows)
    {
        var sync = "0123456789abcdef"u8.ToArray();
        var blocks = rows.Select(Encode).SelectMany(row => new object[] { 1, row.Length, row, sync });
        return Encode([Encoding.ASCII.GetBytes("Obj\u0001"), 1, "avro.schema", schema.Replace('\'', '"'), 0, sync, .. blocks]);
    }

    private static byte[] Encode(object[] values)
    {
        using var bytes = new MemoryStream();
        var encoder = new BinaryEncoder(bytes);
        foreach (var value in values)
        {
            switch (value)
            {
                case int number: encoder.WriteInt(number); break;
                case long number: encoder.WriteLong(number); break;
                case double number: encoder.WriteDouble(number); break;
                case string text: encoder.WriteString(text); break;
                default: encoder.WriteFixed((byte[])value); break;
            }
        }

        return bytes.ToArray();
    }
}
