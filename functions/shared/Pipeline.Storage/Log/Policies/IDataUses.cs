namespace Pipeline.Storage;

/// <summary>Tells what the documents of a room do with data, such as the specs of jobs: they are the record of what was made of what.</summary>
internal interface IDataUses
{
    /// <summary>The container of the documents.</summary>
    string Container { get; }

    /// <summary>Whose document an object is, as <see cref="DataUse.By"/> says it; null where it is none.</summary>
    string? OwnerOf(string path);

    /// <summary>What a document reads and writes; null where it cannot be understood.</summary>
    /// <param name="owner">Whose it is.</param>
    /// <param name="json">The document.</param>
    DataUse? Read(string owner, ReadOnlyMemory<byte> json);
}
