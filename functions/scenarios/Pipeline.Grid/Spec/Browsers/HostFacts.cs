namespace Pipeline.Grid.Scheduling;

/// <summary>A host's self-reported details. They are trusted only for choosing its work.</summary>
/// <param name="Cores">Cores that it offers.</param>
/// <param name="MemoryBytes">Memory that it offers.</param>
/// <param name="DiskBytes">Disk space that it offers.</param>
/// <param name="FlopsPerSecond">Floating-point operations per second and core, from its own benchmark.</param>
/// <param name="Platform">Operating system and architecture, such as <c>linux-x64</c>.</param>
/// <param name="ClientVersion">The version of the client.</param>
public sealed record HostFacts(int Cores, long MemoryBytes, long DiskBytes, double FlopsPerSecond, string Platform, string ClientVersion);
