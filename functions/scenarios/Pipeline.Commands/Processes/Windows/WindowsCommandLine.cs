using System.Buffers;
using System.Text.RegularExpressions;

namespace Pipeline.Commands;

/// <summary>A command as Windows takes it: as one string, which the program splits itself.</summary>
/// <param name="Program">The executable file.</param>
/// <param name="Arguments">The command line after the program's name.</param>
internal sealed partial record WindowsCommandLine(string Program, string Arguments)
{
    // cmd.exe interprets these even between quotes, and has no escape for them there.
    private static readonly SearchValues<char> s_unsafeForBatch = SearchValues.Create("\"%\r\n");

    /// <param name="program">The full path of an executable or a batch file.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="shell">The full path of cmd.exe.</param>
    /// <exception cref="CommandException">A batch file would not get an argument as text.</exception>
    public static WindowsCommandLine Of(string program, string[] arguments, string shell)
    {
        if (BatchFile().IsMatch(program))
        {
            var batch = string.Join(' ', arguments.Prepend(program).Select(QuoteForBatch));
            return new WindowsCommandLine(shell, $"/d /e:on /v:off /s /c \"{batch}\"");
        }
        var words = arguments.Select(Quote).ToArray();
        // As with sh -c, one argument is a script. cmd.exe removes its outer quotes, and knows no escaped ones.
        if (Shell().IsMatch(program) && arguments is [.., "/c" or "/C", var script])
            words[^1] = $"\"{script}\"";
        return new WindowsCommandLine(program, string.Join(' ', words));
    }

    // The rules of the C runtime: backslashes are literal, except before a quote.
    private static string Quote(string argument) => argument.Length > 0 && !argument.AsSpan().ContainsAny(" \t\n\v\"")
        ? argument
        : $"\"{BackslashesBeforeQuote().Replace(argument, "$0$0").Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static string QuoteForBatch(string argument)
    {
        if (argument.AsSpan().ContainsAny(s_unsafeForBatch))
        {
            throw new CommandException(
                $"A batch file cannot be started with '{argument}', because cmd.exe would interpret its \", % or line break.",
                "Start the program that the batch file calls, or pass the text in a file or with 'env'.");
        }
        // A batch file usually passes its arguments on to a program, for which a last backslash would escape the quote.
        return PlainWord().IsMatch(argument) ? argument : $"\"{BackslashesBeforeQuote().Replace(argument, "$0$0")}\"";
    }

    [GeneratedRegex(@"\.(bat|cmd)[. ]*\z", RegexOptions.IgnoreCase)]
    private static partial Regex BatchFile();

    [GeneratedRegex(@"\\cmd\.exe\z", RegexOptions.IgnoreCase)]
    private static partial Regex Shell();

    [GeneratedRegex(@"\\+(?=""|\z)")]
    private static partial Regex BackslashesBeforeQuote();

    [GeneratedRegex(@"^[\w#$*+./:?@\\-]+\z")]
    private static partial Regex PlainWord();
}
