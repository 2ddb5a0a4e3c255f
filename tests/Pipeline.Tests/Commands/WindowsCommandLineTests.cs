using Pipeline.Commands;

namespace Pipeline.Tests.Commands;

public sealed class WindowsCommandLineTests
{
    private const string Shell = @"C:\Windows\cmd.exe";

    [Theory]
    [InlineData(@"a&b%c%\", @"a&b%c%\")]
    [InlineData("", "\"\"")]
    [InlineData(@"two words\", @"""two words\\""")]
    [InlineData(@"a\b\""c", @"""a\b\\\""c""")]
    public void Of_AnExecutable_QuotesAsTheCRuntimeSplits(string argument, string quoted) =>
        Assert.Equal(new(@"C:\a b.exe", quoted), WindowsCommandLine.Of(@"C:\a b.exe", [argument], Shell));

    [Fact]
    public void Of_ABatchFile_QuotesWhatTheShellWouldInterpret() => Assert.Equal(
        new(Shell, @"/d /e:on /v:off /s /c """"C:\a b.CMD"" in/a.txt ""a&b"" ""k=v"" """" ""!x!^"""""),
        WindowsCommandLine.Of(@"C:\a b.CMD", ["in/a.txt", "a&b", "k=v", "", "!x!^"], Shell));

    [Theory]
    [InlineData("%PATH%")]
    [InlineData("say \"a\"")]
    [InlineData("two\nlines")]
    public void Of_ABatchFile_RejectsWhatQuotesDoNotProtect(string argument) =>
        Assert.Contains(argument, Assert.Throws<CommandException>(() => WindowsCommandLine.Of(@"C:\a.bat", [argument], Shell)).Message);

    [Fact]
    public void Of_AScriptForTheShell_KeepsItsQuotes() => Assert.Equal(
        @"/c ""type ""a b"" > c""", WindowsCommandLine.Of(Shell, ["/c", "type \"a b\" > c"], Shell).Arguments);
}
