using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.InProcess;

/// <summary>The simulated account behaves as the real stores do.</summary>
public sealed class StorageClientTests : ObjectStoreContract
{
    private readonly SimulatedStorage _account = new(TimeProvider.System, seed: 0) { IsDataLake = true };

    protected override IObjectStore Store => OtherStore();

    protected override IObjectStore OtherStore() => new StorageClient(_account, host: 0, default);
}
