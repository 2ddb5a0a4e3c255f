namespace Pipeline.Simulation.Programs;

/// <summary>The parameters of <c>shallow-water</c> that name a user's fields.</summary>
internal sealed class FlowParameters(SpecTable table)
{
    // The gravity by which geopotential height is defined, whatever the model's own.
    private const double StandardGravity = 9.80665;

    private static readonly StringComparer s_anyCase = StringComparer.OrdinalIgnoreCase;
    private static readonly string[] s_metres = ["m", "meter", "meters", "metre", "metres", "gpm"];
    private static readonly string[] s_metresPerSecond = ["m s-1", "m/s", "m s**-1", "m s^-1"];
    private static readonly string[] s_geopotential = ["m2 s-2", "m**2 s**-2", "m^2 s^-2", "m2/s2", "m^2/s^2", "J kg-1", "J/kg"];

    private readonly (FlowField Field, FieldParameter Parameter)[] _parameters =
    [
        (FlowField.Ground, new(table, "topography", "The height of the ground in metres, or its geopotential.")),
        (FlowField.Surface, new(table, "height", "The initial height of the free surface in metres, or its geopotential.")),
        (FlowField.Eastward, new(table, "u", "The initial eastward wind in metres per second.")),
        (FlowField.Northward, new(table, "v", "The initial northward wind in metres per second.")),
    ];

    /// <summary>The flow of the given fields, or else the test case. It adds a note for each field that it converts.</summary>
    public async Task<IShallowWaterFlow> ReadAsync(
        SpecReader parameters, Sphere sphere, WilliamsonCase testCase, ProgramInputs inputs, List<string> notes, CancellationToken ct)
    {
        var fields = new Dictionary<FlowField, GlobalField>();
        foreach (var (field, parameter) in _parameters)
        {
            try
            {
                if (await parameter.ReadAsync(parameters, inputs, ct) is not { } data) continue;
                var divisor = DivisorOf(data, isHeight: field is FlowField.Ground or FlowField.Surface);
                fields[field] = new GlobalField(data, divisor);
                if (divisor != 1) notes.Add($"Converted '{parameter.Name}' from geopotential to metres, by dividing it by 9.80665 m/s².");
            }
            catch (FormatException e)
            {
                parameters.Fault(parameter.Name, e.Message);
            }
        }

        try
        {
            return fields.Count == 0 ? testCase : new InterpolatedFlow(sphere, testCase, fields, inputs);
        }
        catch (FormatException e)
        {
            parameters.Fault(fields.ContainsKey(FlowField.Ground) ? "topography" : "height", e.Message);
            return testCase;
        }
    }

    private static double DivisorOf(FieldData field, bool isHeight)
    {
        if (isHeight && s_geopotential.Contains(field.Units, s_anyCase)) return StandardGravity;
        if (isHeight && s_geopotential.Contains(field.ReplacedUnits, s_anyCase) && field.Units != "gpm")
        {
            throw new FormatException($"The file says that this is a geopotential, in '{field.ReplacedUnits}'. Remove 'units' to have it "
                + "converted. If its values are heights already, set 'units' to 'gpm'.");
        }

        var wanted = isHeight ? s_metres : s_metresPerSecond;
        return field.Units is null || wanted.Contains(field.Units, s_anyCase) ? 1 : throw new FormatException(
            $"The field is in '{field.Units}'. Convert its values to '{wanted[0]}'. Only if they are in that already, set 'units' to it.");
    }
}
