namespace Pipeline.Streams;

/// <summary>Converts the JSON objects of a sink to another format.</summary>
internal interface IEventEncoder
{
    /// <summary>Comes before each output.</summary>
    /// <exception cref="EventHubException">It fails for now; the output comes again.</exception>
    ValueTask PrepareAsync(CancellationToken cancellationToken);

    /// <summary>The body of an object's event.</summary>
    /// <exception cref="FormatException">The format cannot hold one of its values.</exception>
    byte[] Encode(byte[] json);
}
