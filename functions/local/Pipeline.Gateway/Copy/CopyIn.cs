using Pipeline.Sql;

namespace Pipeline.Gateway;

/// <summary>Parses the data of a COPY into <see cref="CopyRows"/>.</summary>
internal interface ICopyReader
{
    void Read(ReadOnlySpan<byte> data);

    /// <summary>Ends the data.</summary>
    void Complete();
}

/// <summary>
/// Runs <c>COPY … FROM STDIN</c> as one INSERT, so that it is one commit, with the table's defaults and constraints. Rows that do not fit
/// into that statement wait in a temporary table.
/// </summary>
internal sealed class CopyIn(QueryApi api, CopyRows rows)
{
    private string? _staging;

    /// <summary>Returns the number of rows.</summary>
    public static async Task<long> RunAsync(CopyFromClient copy, Session session, ClientChannel client, CancellationToken ct)
    {
        session.EnsureWritable("COPY");
        var rows = new CopyRows(await session.Api.DescribeAsync(AppSql.Generated(copy.Query), ct), session.Settings.Style.Zone);
        var load = new CopyIn(session.Api, rows);
        try
        {
            await load.ReceiveAsync(copy.Options, client, ct);
            if (rows.Count == 0) return 0;
            session.Catalog.Invalidate();
            await load.InsertAsync(copy.Table, session.Transaction, ct);
            return rows.Count;
        }
        finally
        {
            // If this fails, the table ends with the session.
            await load.DropStagingAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReceiveAsync(CopyOptions options, ClientChannel client, CancellationToken ct)
    {
        ICopyReader reader = options.Format == CopyFormat.Binary ? new BinaryCopyReader(options, rows) : new TextCopyReader(options, rows);
        options.WriteResponse(client.Out, 'G', rows.Columns.Count);
        await client.FlushAsync();
        while (true)
        {
            var message = await client.ReadAsync(ct);
            switch (message?.Type)
            {
                case 'd':
                    if (rows.IsFull) await StageAsync(ct);
                    reader.Read(message.Body);
                    break;
                case 'c':
                    reader.Complete();
                    return;
                case 'f':
                    throw new PgException(SqlState.Canceled, $"The client has cancelled the COPY: {message.String()}");
                case not ('H' or 'S'):
                    throw PgException.Protocol("The data of the COPY was not completed, so nothing was written.");
            }
        }
    }

    private async Task StageAsync(CancellationToken ct)
    {
        var isFirst = _staging is null;
        _staging ??= $"copy_{Guid.NewGuid():n}"[..17];
        api.HasTemporaryTables = true;
        var head = isFirst ? $"CREATE TEMP TABLE {_staging} AS" : $"INSERT INTO {_staging}";
        try
        {
            await api.WriteAsync(AppSql.Housekeeping($"{head} {rows.TakeBatch()}"), ct);
        }
        catch (PgException e) when (e.State == SqlState.CompletionUnknown)
        {
            ct.ThrowIfCancellationRequested();
            throw new PgException(SqlState.Unavailable, "The app did not take a part of the COPY, so nothing was written. Run it again.");
        }
    }

    private async Task InsertAsync(string table, Transaction transaction, CancellationToken ct)
    {
        if (_staging is not null && !rows.IsEmpty) await StageAsync(ct);
        var columns = string.Join(", ", rows.Columns.Select(column => SqlText.Name(column.Name)));
        var source = _staging ?? $"({rows.TakeBatch()})";
        var insert = AppSql.Generated($"INSERT INTO {table} ({columns}) SELECT {rows.Conversions} FROM {source}");
        await transaction.WriteAsync(insert, lasts: true, ct);
    }

    private async Task DropStagingAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        if (_staging is not null) await api.WriteAsync(AppSql.Housekeeping($"DROP TABLE IF EXISTS {_staging}"), timeout.Token);
    }
}
