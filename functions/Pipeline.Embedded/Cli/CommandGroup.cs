using Pipeline.Embedded.Cli.Commands;

namespace Pipeline.Embedded.Cli;

/// <summary>The commands that <c>--help</c> lists under one heading.</summary>
internal sealed record CommandGroup(string Title, IReadOnlyList<Verb> Commands);
