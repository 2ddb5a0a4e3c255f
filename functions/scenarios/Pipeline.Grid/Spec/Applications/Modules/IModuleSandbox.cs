namespace Pipeline.Grid.Applications.Modules;

/// <summary>Runs WebAssembly modules. Volunteers' clients have one; the server never runs a module.</summary>
internal interface IModuleSandbox
{
    /// <summary>Prepares a module's run on a work unit.</summary>
    /// <param name="path">The module's file.</param>
    /// <param name="unit">The work unit.</param>
    /// <param name="payload">What it was sent as, with its bounds.</param>
    /// <param name="checkpoint">What an earlier run saved, if anything.</param>
    IModuleComputation Open(string path, ModuleUnit unit, UnitPayload payload, ReadOnlyMemory<byte> checkpoint = default);
}
