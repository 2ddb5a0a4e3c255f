using MAB.DotIgnore;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>Names what does not travel with a folder, in the syntax of .gitignore.</summary>
internal static class IgnoreFile
{
    public const string Name = ".pipelineignore";

    public static IgnoreList Read(string folder) =>
        new([".git", .. File.Exists(Path.Combine(folder, Name)) ? PortableFile.ReadAllLines(Path.Combine(folder, Name)) : []]);
}
