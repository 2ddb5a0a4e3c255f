using System.Diagnostics;
using Microsoft.Extensions.Logging;
using NuGet.Common;
using NuGet.Configuration;
using NuGet.Packaging;
using NuGet.Packaging.Core;
using NuGet.Packaging.Signing;
using NuGet.Protocol;
using NuGet.Protocol.Core.Types;
using NuGet.Versioning;
using Pipeline.Training;

namespace Pipeline.Embedded.Native;

/// <summary>Downloads a native library on first use, as a restore would: from the user's NuGet sources, into the global packages
/// folder. With PyTorch, an installed program would be four times as large.</summary>
/// <param name="release">The package for this platform.</param>
/// <param name="settings">The user's own settings of NuGet.</param>
/// <param name="log">Is told of a download that nobody watches.</param>
internal sealed class NativePackage(NativeRelease release, Lazy<ISettings> settings, Microsoft.Extensions.Logging.ILogger log)
    : INativeSource
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(200);

    // A connection that nothing comes through any more is given up.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>The package.</summary>
    public NativeRelease Release => release;

    /// <summary>The source of a release; null for none.</summary>
    public static NativePackage? Of(NativeRelease? release, Microsoft.Extensions.Logging.ILogger log) => release is null ? null
        // Without a folder to start from: a NuGet.config of a project that somebody works in says nothing about this program.
        : new NativePackage(release, new Lazy<ISettings>(() => Settings.LoadDefaultSettings(root: null)), log);

    /// <inheritdoc/>
    public string Summary => $"version {release.Version} is downloaded on first use ({ByteSize.Format(release.Bytes)})";

    private string Packages => SettingsUtility.GetGlobalPackagesFolder(settings.Value);

    private PackageIdentity Identity => new(release.Id, NuGetVersion.Parse(release.Version));

    /// <inheritdoc/>
    public string? Find()
    {
        var installed = new VersionFolderPathResolver(Packages);
        // NuGet writes this file last.
        return File.Exists(installed.GetNupkgMetadataPath(release.Id, Identity.Version))
            ? Path.Combine(installed.GetInstallPath(release.Id, Identity.Version), "runtimes", NativeRelease.Platform, "native")
            : null;
    }

    /// <inheritdoc/>
    public string Fetch()
    {
        log.LogWarning(
            "Downloading {Name} {Version} ({Size}), once per machine", release.Name, release.Version, ByteSize.Format(release.Bytes));
        return FetchAsync(_ => { }, CancellationToken.None).GetAwaiter().GetResult();
    }

    /// <summary>Brings the library to this machine.</summary>
    /// <param name="onProgress">Is told the share that has come, from 0 to 1.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Its folder.</returns>
    /// <exception cref="TorchUnavailableException">No source has it, or none can be reached.</exception>
    public async Task<string> FetchAsync(Action<double> onProgress, CancellationToken cancellationToken)
    {
        var sources = new PackageSourceProvider(settings.Value).LoadPackageSources().Where(source => source.IsEnabled).ToList();
        var faults = new List<string>();
        foreach (var source in sources)
        {
            try
            {
                if (await FetchAsync(source, onProgress, cancellationToken))
                    return Find()!;
                faults.Add($"{source.Name} does not have it");
            }
            catch (Exception e) when (e is FatalProtocolException or HttpRequestException or IOException or UnauthorizedAccessException or InvalidDataException)
            {
                faults.Add($"{source.Name}: {ExceptionUtilities.DisplayMessage(e).ReplaceLineEndings(" ")}");
            }
        }
        throw new TorchUnavailableException(
            $"{release.Name} could not be downloaded: {(faults.Count == 0 ? "NuGet has no sources" : string.Join("; ", faults))}. "
            + $"Connect this machine to the network and try again, or copy the package {release.Id} {release.Version} to it "
            + "and add its folder: dotnet nuget add source FOLDER.");
    }

    private async Task<bool> FetchAsync(PackageSource source, Action<double> onProgress, CancellationToken cancellationToken)
    {
        using var cache = new SourceCacheContext { DirectDownload = true, NoCache = true };
        var feed = await Repository.Factory.GetCoreV3(source).GetResourceAsync<FindPackageByIdResource>(cancellationToken)
            ?? throw new InvalidDataException("not a package source");
        Directory.CreateDirectory(Packages);
        var path = Path.Combine(Packages, $"{release.Id}.{Guid.NewGuid():n}.tmp");
        await using var file = new FileStream(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, 1, FileOptions.Asynchronous | FileOptions.DeleteOnClose);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var download = feed.CopyNupkgToStreamAsync(release.Id, Identity.Version, file, cache, NullLogger.Instance, stop.Token);
        var (bytes, grewAt) = (0L, Stopwatch.GetTimestamp());
        while (!await download.CompletesWithinAsync(Between, TimeProvider.System))
        {
            var now = new FileInfo(path).Length;
            if (now > bytes)
                (bytes, grewAt) = (now, Stopwatch.GetTimestamp());
            else if (Stopwatch.GetElapsedTime(grewAt) > Patience)
            {
                await stop.CancelAsync();
                await ((Task)download).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw new IOException($"no data received for {Patience.TotalSeconds:0} s");
            }
            onProgress(Math.Min(1, (double)bytes / release.Bytes));
        }
        if (!await download)
            return false;
        Check(file, source, cancellationToken);
        file.Position = 0;
        using var installed = await GlobalPackagesFolderUtility.AddPackageAsync(
            source.Source, Identity, file, Packages, Guid.Empty, ClientPolicyContext.GetClientPolicy(settings.Value, NullLogger.Instance), NullLogger.Instance, cancellationToken);
        return true;
    }

    private void Check(FileStream file, PackageSource source, CancellationToken cancellationToken)
    {
        file.Position = 0;
        using var package = new PackageArchiveReader(file, leaveStreamOpen: true);
        if (package.GetContentHash(cancellationToken) != release.ContentHash)
            throw new InvalidDataException($"{Identity} from {source.Source} is not the published package: its SHA-512 differs");
    }
}
