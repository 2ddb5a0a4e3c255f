using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>The fields of a PostgreSQL sink, which batch jobs and streams share.</summary>
internal static class DatabaseSinkSpec
{
    /// <summary>The field that names the connection.</summary>
    public const string ConnectionField = "postgres";

    /// <summary>The fields.</summary>
    public static readonly SpecTable Fields = new();

    private static readonly SpecField<string?> s_connection = Fields.Text(
        ConnectionField, "The name of a PostgreSQL connection in the app's settings.", required: true, maxLength: 100);

    private static readonly SpecField<string?> s_table = Fields.Text(
        "table", "An existing table, optionally with its schema: reports.daily.", required: true, maxLength: 300);

    private static readonly SpecField<IReadOnlyList<string>> s_key = Fields.Texts(
        "key", "The columns that identify a row; they need a unique index. Default: the table's primary key.", maxCount: 32);

    /// <summary>Reads the fields; null if they are invalid.</summary>
    public static DatabaseSink? Read(SpecReader reader)
    {
        var (connection, table, key) = (reader.Read(s_connection), reader.Read(s_table), reader.Read(s_key));
        if (connection is not null && ConnectedName.Parse($"{connection}:")?.Connection != connection)
        {
            // It is not repeated, as it may be a connection string.
            reader.Fault(ConnectionField, $"Must be the NAME of a setting {IDatabases.Section}__NAME: two or more letters, digits or '_'.");
            return null;
        }

        return connection is null || table is null ? null : new DatabaseSink(connection, table, key);
    }
}
