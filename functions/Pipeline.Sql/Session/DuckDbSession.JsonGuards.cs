namespace Pipeline.Sql;

public sealed partial class DuckDbSession
{
    private bool _hasJsonFunctions;
    private bool _hasJsonMacros;

    private void GuardJson(string sql)
    {
        if (_hasJsonMacros || !JsonGuards.Concern(sql)) return;
        if (!_hasJsonFunctions) JsonGuards.AddFunctions(this);
        // Set first, because Execute comes back here.
        _hasJsonFunctions = _hasJsonMacros = true;
        try
        {
            Execute(JsonGuards.Statements());
        }
        catch
        {
            _hasJsonMacros = false;
            throw;
        }
    }
}
