namespace Pipeline.Streams;

/// <summary>A container in which a kind of sink stores its state, one folder per stream. The folder is deleted with the stream.</summary>
internal sealed record SinkStateContainer(string Name);
