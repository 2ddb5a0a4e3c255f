namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Saves a file atomically: it is written beside its target and then moved there.</summary>
internal static class SavedFile
{
    /// <param name="context">The command's context.</param>
    /// <param name="file">The path as the user gave it.</param>
    /// <param name="write">Writes the content; returns false if there is none to keep.</param>
    public static async Task<bool> WriteAsync(CliContext context, string file, Func<Stream, Task<bool>> write)
    {
        var path = Path.GetFullPath(file, context.Environment.WorkingFolder);
        var temporary = $"{path}.{Environment.ProcessId}.part";
        try
        {
            await using (var target = File.Create(temporary))
            {
                if (!await write(target))
                    return false;
            }

            PortableFile.Replace(temporary, path);
            context.Note($"Saved to {file}");
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var remedy = SharingRetry.IsTransient(e) ? "If it is open in another program, such as Excel, close it there." : null;
            throw new CliException(CliFault.InvalidInput($"Cannot write {file}: {e.Message}", remedy), e);
        }
        finally
        {
            if (File.Exists(temporary)) PortableFile.Delete(temporary);
        }
    }
}
