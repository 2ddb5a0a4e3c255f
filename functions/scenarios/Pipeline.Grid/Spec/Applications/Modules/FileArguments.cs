using System.Text.RegularExpressions;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>The arguments that stand for the paths of a work unit's files.</summary>
internal static partial class FileArguments
{
    private const string Input = "{input}";
    private const string Mates = "{mates}";
    private const string Output = "{output}";

    public static bool NameInput(IEnumerable<string> arguments) => Name(arguments, Input);

    public static bool NameMates(IEnumerable<string> arguments) => Name(arguments, Mates);

    public static bool NameOutput(IEnumerable<string> arguments) => Name(arguments, Output);

    /// <summary>The arguments with the paths of a unit's files.</summary>
    public static string[] Fill(IEnumerable<string> arguments, ModuleFiles files) =>
    [
        .. arguments.Select(text => Placeholder().Replace(WithoutDevice(text), match => match.Value switch
        {
            Input => files.Input!,
            Mates => files.Mates!.Path,
            _ => files.Stdout!,
        })),
    ];

    private static bool Name(IEnumerable<string> arguments, string placeholder) =>
        arguments.Any(text => WithoutDevice(text).Contains(placeholder, StringComparison.Ordinal));

    // The sandbox has no /dev, and a program that does not check its fopen would compute on nothing.
    private static string WithoutDevice(string argument) => argument switch
    {
        "/dev/stdin" => Input,
        "/dev/stdout" => Output,
        _ => argument,
    };

    [GeneratedRegex(@"\{(input|mates|output)\}")]
    private static partial Regex Placeholder();
}
