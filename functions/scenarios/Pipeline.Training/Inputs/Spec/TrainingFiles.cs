using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Where a run of a training job keeps what, in the container of jobs.</summary>
internal static class TrainingFiles
{
    extension(JobRun run)
    {
        /// <summary>The run of a candidate of a search, within that of the job.</summary>
        public JobRun Trial(int number) => run with { Run = string.Create(CultureInfo.InvariantCulture, $"{run.Run}/trial-{number:D2}") };

        /// <summary>The run of the job: candidates of a search share its samples.</summary>
        public JobRun Whole => run.Run.Split('/') is [var whole, _] ? run with { Run = whole } : run;

        public string Index => $"{run.Folder}data/index.json";

        public string Samples => $"{run.Whole.Folder}data/";

        public string Checkpoints => $"{run.Folder}checkpoints/";

        public string Rounds => $"{run.Folder}rounds/";

        public string AllResiduals => $"{run.Folder}residuals/";

        public string Epochs => $"{run.Folder}epochs/";

        public string Data(int task) => string.Create(CultureInfo.InvariantCulture, $"{run.Samples}{task:D5}.bin");

        public string DataReport(int task) => string.Create(CultureInfo.InvariantCulture, $"{run.Samples}{task:D5}.json");

        public string Checkpoint(int round) => string.Create(CultureInfo.InvariantCulture, $"{run.Checkpoints}{round:D8}.bin");

        public string Round(int round) => string.Create(CultureInfo.InvariantCulture, $"{run.Rounds}{round:D8}/");

        /// <summary>Marks that a worker of the tasks that began at this round has stopped, so that the others stop too.</summary>
        public string Stopped(int round, int attempt = 0) => $"{run.Round(round)}stopped{(attempt > 0 ? $"-{attempt}" : "")}";

        public string Contribution(int round, int worker, int workers) => string.Create(CultureInfo.InvariantCulture, $"{run.Round(round)}{worker:D4}-of-{workers}.bin");

        public string Reduced(int round, int level, int index) => string.Create(CultureInfo.InvariantCulture, $"{run.Round(round)}sum-{level}-{index:D4}.bin");

        public string Residuals(int worker, int workers) =>
            string.Create(CultureInfo.InvariantCulture, $"{run.AllResiduals}{worker:D4}-of-{workers}/");

        public string Residual(int round, int worker, int workers) => string.Create(CultureInfo.InvariantCulture, $"{run.Residuals(worker, workers)}{round:D8}.bin");

        public string EpochState(int epoch) => string.Create(CultureInfo.InvariantCulture, $"{run.Epochs}{epoch:D5}.bin");

        public string EpochReport(int epoch) => string.Create(CultureInfo.InvariantCulture, $"{run.Epochs}{epoch:D5}.json");

        public string Predictions(int epoch, int part) => string.Create(CultureInfo.InvariantCulture, $"{run.Epochs}{epoch:D5}-{part:D3}.bin");
    }
}
