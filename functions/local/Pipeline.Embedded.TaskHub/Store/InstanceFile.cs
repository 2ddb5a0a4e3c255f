using Microsoft.DurableTask.Client;

namespace Pipeline.Embedded.Durable;

/// <summary>Copies instances without their histories out of and into a task hub's file.</summary>
internal static class InstanceFile
{
    /// <summary>The instances that were created at or after a time; none if there is no such file.</summary>
    public static List<InstanceRow> Read(string path, DateTimeOffset? createdFrom)
    {
        if (!File.Exists(path)) return [];
        using var reader = new StoreReader(path);
        return reader.ListInstances(new OrchestrationQuery(createdFrom), afterId: null, int.MaxValue);
    }

    /// <summary>Creates a file with instances that have ended.</summary>
    public static void Create(string path, IEnumerable<InstanceRow> ended)
    {
        using var session = new WriteSession(StoreDatabase.Create(path));
        session.Transact([new Import(ended)], () => false);
    }

    private sealed class Import(IEnumerable<InstanceRow> ended) : Commit
    {
        public override void Apply(WriteSession session)
        {
            foreach (var row in ended)
            {
                var info = row.Info with { Key = session.NextSequence(), StartAt = null, Parent = null };
                session.Insert(info, row.Input, info.CreatedAt, row.Status, row.CustomStatus);
                session.Update(info.Key, row.Status, row.UpdatedAt, session.NextSequence(), row.CustomStatus, row.Failure);
                session.SetOutput(info.Key, row.Output);
            }
        }

        public override void Committed()
        {
        }
    }
}
