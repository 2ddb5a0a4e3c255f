namespace Pipeline.Streams;

/// <summary>Tells the API about the specs of streams.</summary>
internal sealed class StreamSpecKind(IEnumerable<IStreamSinkKind> sinks) : ISpecKinds
{
    public IEnumerable<SpecKind> Kinds
    {
        get
        {
            var sink = new SpecTable();
            foreach (var kind in sinks.OrderBy(s => s.Field, StringComparer.Ordinal))
                sink.Alternative(kind.Field, kind.Fields);
            return [new SpecKind("stream", StreamSpecReader.TableOf(sink))];
        }
    }
}
