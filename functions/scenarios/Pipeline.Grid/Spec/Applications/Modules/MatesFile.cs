namespace Pipeline.Grid.Applications.Modules;

/// <summary>The file with the mates of a work unit's reads.</summary>
/// <param name="Path">The path at which the module finds the file.</param>
/// <param name="Offset">Where the file's content begins in <see cref="ModuleUnit.Input"/>.</param>
internal sealed record MatesFile(string Path, int Offset);
