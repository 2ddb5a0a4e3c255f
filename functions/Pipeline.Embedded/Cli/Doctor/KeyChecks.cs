using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Http;

namespace Pipeline.Embedded.Cli.Doctor;

/// <summary>The keys of an app on this machine.</summary>
internal static class KeyChecks
{
    private const string Area = "keys";

    public static IEnumerable<Finding> Look(Patient patient)
    {
        var path = Path.Combine(patient.Root, HostKeys.FileName);
        if (!File.Exists(path))
        {
            yield return Finding.Ok(Area, HostKeys.FileName, "will be created on first start");
        }
        else
        {
            var (keys, fault) = Read(path);
            yield return fault ?? Secret(HostKeys.FileName, path);
            if (keys is not null && patient.Key is { } given && given != keys.Function && given != keys.Master
                && given != keys.Analyst && given != keys.Submitter && given != keys.Reader)
                yield return Finding.Fault(Area, "--key", $"the key in --key or PIPELINE_KEY is not in {path}", "Remove it, and commands find the right key automatically. Or specify the app it belongs to with --url.");
        }

        var eventHubs = Path.Combine(patient.Root, EventHubsKey.FileName);
        if (File.Exists(eventHubs))
        {
            yield return EventHubsKey.Read(eventHubs, out var fault) is null
                ? Finding.Fault(Area, EventHubsKey.FileName, fault!, "Delete it: the next start creates a new one.")
                : Secret(EventHubsKey.FileName, eventHubs);
        }
    }

    private static (HostKeys? Keys, Finding? Fault) Read(string path)
    {
        try
        {
            return (HostKeys.Read(path), null);
        }
        catch (Exception e) when (e is EmbeddedHostException or IOException or UnauthorizedAccessException)
        {
            return (null, Finding.Fault(Area, HostKeys.FileName, e.Message, "Delete it (the next start creates new keys), or grant this user read permission."));
        }
    }

    private static Finding Secret(string name, string path)
    {
        if (OwnerOnly.IsPrivate(path)) return Finding.Ok(Area, name, $"{path} is well-formed and accessible only to its owner");
        var restrict = OperatingSystem.IsWindows() ? "Start the app on an NTFS drive, which restricts it" : $"chmod 600 {path}";
        return Finding.Fault(Area, name, $"other users of this machine can read or change {path}",
            $"{restrict}; if others use this machine, delete it instead, so that the next start creates new keys.");
    }
}
