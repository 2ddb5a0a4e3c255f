using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Simulation.Running;

/// <summary>The names of a simulation's blobs. Numbers are padded, so that listings are in their order.</summary>
internal static class SimulationFiles
{
    public static string Messages(string job, string run) => $"{JobFiles.Work(job, run)}messages/";

    public static string Messages(string job, string run, int attempt) =>
        string.Create(CultureInfo.InvariantCulture, $"{Messages(job, run)}{attempt:D4}/");

    public static string Messages(string job, string run, int attempt, long superstep) =>
        string.Create(CultureInfo.InvariantCulture, $"{Messages(job, run, attempt)}{superstep:D12}/");

    public static string Stopped(string job, string run) => $"{JobFiles.Work(job, run)}stopped/";

    /// <summary>Marks that a host has stopped. It names the superstep, so that a late duplicate does not stop later tasks.</summary>
    public static string Stopped(LegTask leg) =>
        string.Create(CultureInfo.InvariantCulture, $"{Stopped(leg.JobId, leg.Run)}{leg.Attempt:D4}-{leg.From:D12}");

    public static string Started(string job, string run) => $"{JobFiles.Work(job, run)}started/";

    /// <summary>Marks that a host has started in an attempt.</summary>
    public static string Started(string job, string run, int attempt, int host) =>
        string.Create(CultureInfo.InvariantCulture, $"{Started(job, run)}{attempt:D4}-{host:D4}");

    /// <summary>The versions of the files that the run's parameters name.</summary>
    public static string Inputs(string job, string run) => $"{JobFiles.Work(job, run)}inputs.json";

    public static string Checkpoints(string job, string run) => $"{JobFiles.Work(job, run)}checkpoints/";

    public static string Checkpoint(string job, string run, long superstep) => string.Create(CultureInfo.InvariantCulture, $"{Checkpoints(job, run)}{superstep:D12}/");

    public static string Checkpoint(string job, string run, long superstep, int host, int hosts) => string.Create(CultureInfo.InvariantCulture, $"{Checkpoint(job, run, superstep)}{host:D4}-of-{hosts:D4}");

    /// <summary>Names the job's last whole checkpoint, for jobs that go on from it.</summary>
    public static string LastCheckpoint(string job) => $"{job}/checkpoint.json";

    public static string Outputs(string job, string run) => $"{JobFiles.Work(job, run)}outputs/";

    public static string Output(string job, string run, long superstep) => string.Create(CultureInfo.InvariantCulture, $"{Outputs(job, run)}{superstep:D12}/");

    /// <summary>A host's part of an output. The name has the number of hosts if that may change.</summary>
    public static string Output(string job, string run, long superstep, int host, int? hosts) =>
        string.Create(CultureInfo.InvariantCulture, $"{Output(job, run, superstep)}{host:D4}{hosts:-of-0000}");

    /// <summary>The fields of the outputs as Parquet, until they are committed to a dataset.</summary>
    public static string DatasetParts(string job, string run) => $"{JobFiles.Work(job, run)}rows/";

    public static string DatasetReceipt(string job, string run) => $"{JobFiles.Work(job, run)}rows.json";

    public static string DatasetPart(string job, string run, long step) =>
        string.Create(CultureInfo.InvariantCulture, $"{DatasetParts(job, run)}{step:D12}.parquet");

    /// <summary>The figures of an output, until they become rows of the result.</summary>
    public static string Figures(string job, string run) => $"{JobFiles.Work(job, run)}figures/";

    public static string Figures(string job, string run, long superstep) => string.Create(CultureInfo.InvariantCulture, $"{Figures(job, run)}{superstep:D12}.json");

    public static string ColourRange(string job, string run) => $"{JobFiles.Work(job, run)}colours.json";

    public static string FrameSources(string job, string run) => $"{JobFiles.Work(job, run)}frames/";

    public static string NetCdfParts(string job, string run) => $"{JobFiles.Work(job, run)}netcdf/";

    public static string NetCdfHeader(string job, string run) => $"{NetCdfParts(job, run)}header";

    public static string NetCdfRecord(string job, string run, long step) =>
        string.Create(CultureInfo.InvariantCulture, $"{NetCdfParts(job, run)}{step:D12}");

    // In the container of results:

    public static string NetCdf(string job, string run) => $"{ResultFolder(job, run)}fields.nc";

    public static string Solution(string job, string run) => $"{ResultFolder(job, run)}solution.parquet";

    public static string Fields(string job, string run) => $"{ResultFolder(job, run)}fields/";

    public static string Field(string job, string run, long superstep) => string.Create(CultureInfo.InvariantCulture, $"{ResultFolder(job, run)}fields/superstep={superstep:D9}.parquet");

    public static string Frames(string job, string run) => $"{ResultFolder(job, run)}frames/";

    public static string Frame(string job, string run, long number) => string.Create(CultureInfo.InvariantCulture, $"{Frames(job, run)}{number:D6}.png");

    public static string Animation(string job, string run) => $"{ResultFolder(job, run)}animation.png";

    public static string Diagnostics(string job, string run) => $"{ResultFolder(job, run)}diagnostics.parquet";

    private static string ResultFolder(string job, string run) => $"{JobFiles.Result(job)}{run}/";
}
